# SPDX-License-Identifier: GPL-2.0-or-later
ACCESS_PARTS := $(patsubst %,daemons/policyd/access/%.c,bytecode cgroup classes device engine function label matrix module probe revoke vocabulary) \
	$(patsubst %,tools/lib/policy/%.c,dte manifest match object parse token) $(patsubst %,tools/lib/keel/%.c,arena assert buffer cursor)
$(eval $(call unit,access_property,tests/unit/access/property.c $(ACCESS_PARTS),,))
$(eval $(call unit,access_audit,tests/unit/access/audit.c $(patsubst %,daemons/policyd/audit/%.c,chain rotation verify writer) \
	$(patsubst %,tools/lib/keel/%.c,buffer cleanup disk log),jansson libcrypto libsystemd,))
$(eval $(call unit,access_reuse,tests/unit/access/reuse.c $(ACCESS_PARTS),,))
$(eval $(call unit,access_modules,tests/unit/access/modules.c $(ACCESS_PARTS),,))
$(eval $(call unit,access_devices,tests/unit/access/devices.c $(ACCESS_PARTS),,))
$(eval $(call unit,access_subject,tests/unit/access/subject.c daemons/policyd/mounts.c $(ACCESS_PARTS),,))
$(eval $(call unit,access_ports,tests/unit/access/ports.c daemons/policyd/lower/lower.c $(ACCESS_PARTS),libnl-3.0,))
$(eval $(call unit,access_bytecode,tests/unit/access/bytecode.c $(ACCESS_PARTS),,))
