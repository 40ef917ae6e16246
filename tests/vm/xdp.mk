# SPDX-License-Identifier: GPL-2.0-or-later
# The objects of spine-xdp.test.
XDP_VARIANTS := $(patsubst %,build/bpf/tests/vm/xdp/neighbours-%.bpf.o,callee long share)

$(XDP_VARIANTS): build/bpf/tests/vm/xdp/neighbours-%.bpf.o: tests/vm/xdp/neighbours.bpf.c build/bpf/vmlinux.h
	$(say) BPF $@
	@mkdir -p $(@D)
	$(Q)$(CCACHE) $(BPF_CLANG) $(BPFFLAGS) -D$$(echo $* | tr a-z A-Z) -c -o $@ $<

XDP_LISTS := $(patsubst %,build/bpf/tests/vm/xdp/lists-%.bpf.o,larger smaller wider)

$(XDP_LISTS): build/bpf/tests/vm/xdp/lists-%.bpf.o: tests/vm/xdp/lists.bpf.c build/bpf/vmlinux.h
	$(say) BPF $@
	@mkdir -p $(@D)
	$(Q)$(CCACHE) $(BPF_CLANG) $(BPFFLAGS) -D$$(echo $* | tr a-z A-Z) -c -o $@ $<

XDP_LRUS := $(patsubst %,build/bpf/tests/vm/xdp/lru-%.bpf.o,290 300 4096)

$(XDP_LRUS): build/bpf/tests/vm/xdp/lru-%.bpf.o: tests/vm/xdp/lists.bpf.c build/bpf/vmlinux.h
	$(say) BPF $@
	@mkdir -p $(@D)
	$(Q)$(CCACHE) $(BPF_CLANG) $(BPFFLAGS) -DLRU=$* -c -o $@ $<

vm-programs: $(XDP_VARIANTS) $(XDP_LISTS) $(XDP_LRUS) $(patsubst %,build/bpf/tests/vm/xdp/%.bpf.o,forward generic ingress kinds lists mistakes neighbours settable ticking)
