# SPDX-License-Identifier: GPL-2.0-or-later
"""Shell commands that give ClamAV a local signature file in place of its download."""
import hashlib

EICAR = rb"X5O!P%@AP[4\PZX54(P^)7CC)7}$EICAR-STANDARD-" + b"ANTIVIRUS-TEST-FILE!$H+H*"
# freshclam's units never run.
OFFLINE = """
for unit in clamav-freshclam{,-once}.service; do
	mkdir /etc/systemd/system/$unit.d
	printf '%s\\n' [Unit] ConditionPathExists=/nonexistent >/etc/systemd/system/$unit.d/offline.conf
done
"""
# The scanner's units want files with the names of the official signatures.
SIGNATURES = f"""
echo {hashlib.md5(EICAR).hexdigest()}:{len(EICAR)}:Eicar >/var/lib/clamav/local.hdb
touch /var/lib/clamav/{{main,daily}}.inc
"""
