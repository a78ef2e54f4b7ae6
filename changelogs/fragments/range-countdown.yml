---
bugfixes:
  - The progress of a wait for replicas (``N of M under-replicated ranges left``) counted each unavailable range twice.
