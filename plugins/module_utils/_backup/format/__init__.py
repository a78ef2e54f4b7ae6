# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""The files of backups, which are never changed and which later backups share.

1. A table is divided into slices. The rows of a slice are a part: a file of compressed CSV (`parts`, `table_csv`).
2. Older parts of a time series are listed in compressed indexes, and older indexes in further ones (`periods`).
3. The manifest has the schema, and the parts and indexes that no index lists. It is written last (`backup_files`).
4. A removed backup takes with it the files that no other one needs (`retention`).
"""
