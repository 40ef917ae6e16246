# SPDX-License-Identifier: GPL-2.0-or-later
ACCESS := $(patsubst %,daemons/policyd/access/%.c,bytecode call cgroup classes device engine function label matrix module probe revoke vocabulary)
$(eval $(call library,access,$(ACCESS)))
AUDIT := $(patsubst %,daemons/policyd/audit/%.c,chain rotation verify writer)
$(eval $(call library,audit,$(AUDIT)))
$(eval $(call library,policylint,$(patsubst %,daemons/policyd/lint/%.c,lint symbol)))
$(eval $(call library,policylower,daemons/policyd/lower/lower.c))
$(eval $(call library,policymodule,$(patsubst %,daemons/policyd/module/%.c,image installed keyring signer)))

# The programs for the kernel are part of the daemon: without what makes them (bpf/bpf.mk) there is no policyd.
ifneq ($(HAVE_BPF),)
POLICYD := $(patsubst %,daemons/policyd/%.c,book control enforcement enforcement_label enforcement_module enforcement_pin \
	enforcement_repeat main manager \
	meeting mounts preloaded rebuild reclaim record revocation saved selftest settings spine trial trial_callback trial_module \
	trial_signature trial_spine)
$(eval $(call skeletons,$(B)/daemons/policyd/enforcement.o,bpf/lsm/access))
$(eval $(call skeletons,$(B)/daemons/policyd/enforcement_module.o,bpf/lsm/bytecode bpf/lsm/module))
$(eval $(call program,policyd,$(POLICYD),audit policylint policylower policymodule access policy keel,\
	libbpf libnl-genl-3.0 libevent libevent_pthreads libcrypto libconfig jansson libsystemd liblzma zlib libzstd,))
$(eval $(call install_program,policyd,$(SBINDIR)))
$(eval $(call install,daemons/policyd/policyd.service daemons/policyd/policyd-required.service,$(UNITDIR),644))
$(eval $(call install_settings,policyd,osnc,audit.max_size=64M))
endif
$(eval $(call install,$(wildcard daemons/policyd/policies/*.policy),$(DATADIR)/osnc/policies,644))
