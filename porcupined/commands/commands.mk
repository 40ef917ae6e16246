# SPDX-License-Identifier: GPL-2.0-or-later
# The groups of commands, in the order of the help and the manual. README.md has their format.
COMMAND_GROUPS := terms node cluster repair upgrade account password preset login domain alias group colleagues role \
	certificate webmail calendar collection directory share sieve junk scanner senders list \
	queue route trace store backup transfer legal_hold
COMMAND_TABLES := $(COMMAND_GROUPS:%=porcupined/commands/%.table)
COMMAND_HEADERS := $(patsubst %,$(B)/commands/%.h,handlers store_verbs node_verbs client_functions client_rows openapi)

$(COMMAND_HEADERS) $(B)/man/porcupinectl.1 &: Documentation/man/porcupinectl.1.in $(COMMAND_TABLES) \
		$(wildcard porcupined/commands/generator/*.py) $(here)
	$(say) GEN $(B)/commands
	$(Q)python3 -B porcupined/commands/generator/generate.py $(B) $< $(COMMAND_TABLES)

programs: $(B)/man/porcupinectl.1
$(eval $(call install,$(B)/man/porcupinectl.1,$(MANDIR)/man1,644))
