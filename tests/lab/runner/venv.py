# SPDX-License-Identifier: GPL-3.0-or-later
# Copyright (c) 2026, kaiwudb.kubernetes contributors
"""usage: venv [first|newer|pythons]

Print the directory of a Python environment of the tests, which is made if it is missing. `pythons` lists the
interpreters instead, the oldest first.
"""

import sys

from tests.lab.runner import workspace as ws

try:
    if sys.argv[1:] == ["pythons"]:
        print(*ws.find_pythons().values(), sep="\n")
    elif sys.argv[1:] in ([], ["first"], ["newer"]):
        print((ws.python(*sys.argv[1:]) or ws.first()).venv)
    else:
        sys.exit(__doc__)
except ws.StageError as error:
    sys.exit(f"venv: {error}")
