# SPDX-License-Identifier: GPL-2.0-or-later
JDK := $(patsubst %,jvm-broker/jdk/%.c,hooks image manager patch redirect sources wrap)
JDK += $(patsubst %,jvm-broker/jdk/checks/%.c,classes contexts desktop files management network runtime security)
$(eval $(call library,jdk,$(JDK)))

# The gate's sources, as pairs of NUL-terminated name and content. The JDK that is being secured compiles them.
$(B)/gate.bundle: $(sort $(wildcard jvm-broker/gate/*.java)) jvm-broker/gate
	$(say) GEN $@
	$(Q)for file in $(filter %.java,$^); do printf '%s\0' "$${file##*/}" && cat "$$file" && printf '\0' || exit; done >$@
$(B)/jvm-broker/jdk/sources.o: $(B)/gate.bundle
# ccache does not hash a file that the assembler includes.
$(B)/jvm-broker/jdk/sources.o: export CCACHE_DISABLE := 1
$(B)/jvm-broker/jdk/sources.o: private override CPPFLAGS += -DGATE_BUNDLE='"$(B)/gate.bundle"'
