# SPDX-License-Identifier: GPL-2.0-or-later
$(eval $(call fuzzer,policy,tests/fuzz/policy.c $(patsubst %,tools/lib/policy/%.c,dte manifest match object parse token) \
	$(patsubst %,daemons/policyd/access/%.c,bytecode engine function label module revoke vocabulary) $(patsubst %,tools/lib/keel/%.c,arena buffer cursor),,))
