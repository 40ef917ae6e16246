# SPDX-License-Identifier: GPL-2.0-or-later
# Lists the checks of JDK 17 that the hook tables lack, for dvm-manager.test.
$(eval $(call program,manager-sites,tests/conform/manager/sites.c,jdk change archive classfile keel,libdeflate,))
# Lists the calls in JDK 17 that may pass a check on to an application.
$(eval $(call program,manager-relays,tests/conform/manager/relays.c,jdk change archive classfile keel,libdeflate,))
