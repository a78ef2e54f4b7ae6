# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
# The programs of examples/apps as images. DEBIAN has Python; the build context is what `build` compiled.
ARG DEBIAN
FROM ${DEBIAN} AS python
LABEL kaiwudb.lab=1
COPY python/ /app/
ENV PYTHONPATH=/app/packages
CMD ["python3", "/app/app.py"]

FROM ${DEBIAN} AS java
LABEL kaiwudb.lab=1
COPY runtime/ /runtime/
COPY java/ /app/
CMD ["/runtime/bin/java", "-cp", "/app/*", "Orders"]

FROM scratch AS go
LABEL kaiwudb.lab=1
COPY orders /orders
CMD ["/orders"]
