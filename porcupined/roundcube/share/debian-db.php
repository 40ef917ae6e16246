<?php
// SPDX-License-Identifier: GPL-2.0-or-later
// An empty database for Debian's own set-up of Roundcube, whose upgrades and timers fail without one. Porcupine's webmail
// does not use it, so this file may be replaced.
$dbtype = 'sqlite3';
$basepath = '/var/lib/roundcube/temp';
$dbname = 'unused.db';
