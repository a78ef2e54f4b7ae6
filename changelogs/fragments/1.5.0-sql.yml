# SPDX-License-Identifier: GPL-3.0-or-later
---
minor_changes:
  - kaiwudb_sql - takes ``login_user`` and ``login_password`` like the other SQL modules; ``user`` and ``password`` stay as aliases.
  - kaiwudb_sql - an error names the file and its line, also in the return value ``line``. Notices of the database become warnings.
  - kaiwudb_sql - ``unless`` can use ``named_args``, and an ``INSERT`` accepts milliseconds since 1970 as the argument for a time.
  - >-
    kaiwudb_sql - a large file needs much less memory. Of more than 100,000 ``results``, only the first 1,000 are returned, the last, and the last with
    rows; ``omitted_results`` counts the others. ``unjudged`` lists at most 100,000 statements.
bugfixes:
  - kaiwudb_sql - ``sql.auto_limit.quantity`` no longer cuts off ``result_file``.
  - kaiwudb_sql - with ``transport=exec``, ``USE`` and ``SET`` hold for the next statements. They were ignored, so tables could land in another database.
  - >-
    kaiwudb_sql - ``transport=exec`` returns columns of the same name, values of more than 131 kB, and the rows of statements such as ``ALTER TABLE SPLIT AT``.
    It warns if it omits rows of a procedure, and masks a password in a syntax error.
  - kaiwudb_sql - a bare percent sign beside arguments gets the advice to write ``%%``. A text that is not valid UTF-8 no longer crashes the module.
  - kaiwudb_sql - ``FLOAT8`` keeps all its digits in results, exports and casts to text. It was rounded to 15.
