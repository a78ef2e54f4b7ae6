bugfixes:
  - SQL sessions - if the connection is lost right after the login, its port-forward is closed at once, and no longer stays open until the module ends.
