# SPDX-License-Identifier: GPL-2.0-or-later
# libkeel: what links it names the packages of the parts it uses (setting: libconfig; control: libevent, jansson;
# http, post, worker: libevent; certificate: libcrypto;
# log, service: libsystemd; extack, netlink, rtnetlink: libnl-genl-3.0, whose headers have a folder of their own).
KEEL := $(patsubst %,tools/lib/keel/%.c,arena base64 buffer certificate cleanup control control_client credential cursor endpoint extack http log metric netlink \
	option post rtnetlink setting service service_user setting_file sort subcommand worker)
$(eval $(call library,keel,$(KEEL)))
override CPPFLAGS += -isystem /usr/include/libnl3
