# shellcheck shell=bash
# SPDX-License-Identifier: GPL-2.0-or-later
# The usual hardening settings, for the kernel's command line. Lockdown would refuse the unsigned modules, so the
# scenarios enter it after they have loaded those.
set -euo pipefail
export OSNC_KERNEL_ARGUMENTS="sysctl.kernel.kptr_restrict=2 sysctl.kernel.unprivileged_bpf_disabled=1 \
sysctl.kernel.perf_event_paranoid=3 sysctl.net.core.bpf_jit_harden=2"
