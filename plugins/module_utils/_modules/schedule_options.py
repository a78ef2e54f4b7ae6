# Copyright (c) 2026, kaiwudb.kubernetes contributors
# SPDX-License-Identifier: Apache-2.0
"""Checks the options of scheduled backups, without the code that makes backups."""

from __future__ import annotations

import typing as t

from .._backup.storage.bucket import S3_ARGS
from .._backup.storage.destination import open_destination, read_ca_file
from .._cluster.spec import backup_schedule
from .._common.backup_limits import parse_backup_limits, parse_duration_option
from .._common.errors import InputError
from .._common.identity_secrets import refuse_short_key
from .._common.wording import user_option_name


def prepare_options_for_backup_pods(requested: t.Mapping[str, t.Any]) -> dict[str, t.Any]:
    """Validate the options of scheduled backups, and return all cluster options in the form that the pods read.

    Without a schedule, leave the backup options out. Raise InputError if the pods cannot use them.
    """
    given = requested.get("backup_options")
    if given is None:
        return dict(requested)
    options = backup_schedule.parse_backup_options(given, S3_ARGS)
    if not requested.get("backup_schedule"):
        return {name: value for name, value in requested.items() if name != "backup_options"}
    parse_backup_limits(keep_for=options.get("keep_for"), prefix="backup_")
    parse_duration_option("backup_max_age", options.get("max_age"))
    refuse_short_key("backup_key", options.get("key"))
    location, claim = options.get("location", ""), requested.get("backup_claim")
    if claim and "://" in location:
        raise InputError("backup_claim", f"backups cannot go to both {claim} and {location}. Set only one of them.")
    if not claim and "://" not in location:
        remedy = f"Set s3://BUCKET/PREFIX, or a PersistentVolumeClaim in {user_option_name('backup_claim')}."
        if not location:
            raise InputError("backup_location", f"scheduled backups need a location. {remedy}")
        raise InputError("backup_location", f"backup pods cannot reach the local directory {location}. {remedy}")
    if not claim:
        # Check the bucket's name, and that boto3 is installed here, because the pods get a copy of it.
        open_destination(options)
    return {**requested, "backup_options": read_ca_file(options)}
