<?php
// SPDX-License-Identifier: GPL-2.0-or-later
// Runs before Roundcube. The script "serve" has linked Debian's plugins and ours into this directory.
define('RCUBE_PLUGINS_DIR', getenv('RUNTIME_DIRECTORY') . '/plugins/');
