// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemons/policyd/spine.h"

#include <errno.h>
#include <netlink/genl/ctrl.h>
#include <netlink/genl/genl.h>
#include <netlink/msg.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/log.h"

#define SYNC_MESSAGES_MAX 8192 /* a flood of records must not delay the start for ever */
/* The kernel doubles it. That holds a few seconds of the module's 2,000 records a second, of about 1 KiB each. */
#define RECEIVE_BUFFER_BYTES (4 << 20)

struct spine {
	struct nl_sock *socket;
	int family;     /* its number while the module is there; 0: it is not */
	bool connected; /* the module has the matrix */
	int state, vectors, helpers, devices;
	unsigned lost;
	unsigned answered; /* label requests so far */
	struct spine_face face;
};

static int send_message(struct spine *s, uint8_t command, int flags, const uint32_t *values, const int *attributes,
			unsigned n)
{
	struct nl_msg *message = nlmsg_alloc();
	int ret = message && genlmsg_put(message, NL_AUTO_PORT, NL_AUTO_SEQ, s->family, 0, flags, command,
					 OSNC_ACCESS_FAMILY_VERSION)
			  ? 0
			  : -NLE_NOMEM;

	for (unsigned i = 0; !ret && i < n; i++)
		ret = nla_put_u32(message, attributes[i], values[i]);
	if (!ret)
		ret = nl_send_auto(s->socket, message);
	nlmsg_free(message);
	return ret < 0 ? ret : 0;
}

static unsigned label(const struct spine *s, uint32_t class, const char *name, uint32_t owner)
{
	if (class == OSNC_SID_FUNCTION)
		return s->face.function(name, s->face.arg);
	return s->face.label(class == OSNC_SID_EXTENSION, name, owner, s->face.arg);
}

static void answer(struct spine *s, struct nlattr **attrs)
{
	static const int attributes[] = { OSNC_ACCESS_ATTR_STATE, OSNC_ACCESS_ATTR_QUESTION, OSNC_ACCESS_ATTR_SID };
	uint32_t values[] = { (uint32_t)s->state, 0, 0 };

	if (!attrs[OSNC_ACCESS_ATTR_QUESTION] || !attrs[OSNC_ACCESS_ATTR_CLASS] || !attrs[OSNC_ACCESS_ATTR_NAME] ||
	    !attrs[OSNC_ACCESS_ATTR_OWNER])
		return;
	values[1] = nla_get_u32(attrs[OSNC_ACCESS_ATTR_QUESTION]);
	values[2] = label(s, nla_get_u32(attrs[OSNC_ACCESS_ATTR_CLASS]), nla_get_string(attrs[OSNC_ACCESS_ATTR_NAME]),
			  nla_get_u32(attrs[OSNC_ACCESS_ATTR_OWNER]));
	s->answered++;
	/* what does not arrive is refused when its time is up */
	send_message(s, OSNC_ACCESS_CMD_LABEL, 0, values, attributes, KEEL_COUNT(attributes));
}

static int on_message(struct nl_msg *message, void *arg)
{
	struct nlattr *attrs[OSNC_ACCESS_ATTR_MAX + 1];
	struct nlmsghdr *header = nlmsg_hdr(message);
	char symbol[OSNC_ACCESS_FUNCTION] = "";
	struct spine *s = arg;

	/* whoever has CAP_NET_ADMIN can send to this port, too */
	if (nlmsg_get_src(message)->nl_pid)
		return NL_SKIP;
	/* a family has come or gone: perhaps it is the module's */
	if (header->nlmsg_type == GENL_ID_CTRL)
		spine_beat(s);
	if (header->nlmsg_type != s->family || genlmsg_parse(header, 0, attrs, OSNC_ACCESS_ATTR_MAX, NULL))
		return NL_SKIP;
	if (genlmsg_hdr(header)->cmd == OSNC_ACCESS_CMD_ASK)
		answer(s, attrs);
	if (genlmsg_hdr(header)->cmd != OSNC_ACCESS_CMD_RECORD || !attrs[OSNC_ACCESS_ATTR_RECORD] ||
	    nla_len(attrs[OSNC_ACCESS_ATTR_RECORD]) < (int)sizeof(struct osnc_access_record))
		return NL_OK;
	if (attrs[OSNC_ACCESS_ATTR_LOST])
		s->lost = nla_get_u32(attrs[OSNC_ACCESS_ATTR_LOST]);
	/* a truncated symbol could be that of another function */
	if (attrs[OSNC_ACCESS_ATTR_NAME] &&
	    nla_strlcpy(symbol, attrs[OSNC_ACCESS_ATTR_NAME], sizeof(symbol)) >= sizeof(symbol))
		*symbol = '?';
	s->face.record(nla_data(attrs[OSNC_ACCESS_ATTR_RECORD]), symbol, s->face.arg);
	return NL_OK;
}

static int on_done(struct nl_msg *message, void *arg)
{
	struct spine *s = arg;

	if (!s->connected)
		keel_log(KEEL_LOG_NOTICE, "policy activated in spine.ko", NULL);
	s->connected = true;
	return NL_OK;
}

static int on_error(struct sockaddr_nl *from, struct nlmsgerr *error, void *arg)
{
	static struct keel_log_limit limit = { .burst = 3, .interval = 60 };

	/* -ENOENT: who asked has given up, and was refused. */
	if (error->error && error->error != -ENOENT)
		keel_log_limited(&limit, KEEL_LOG_ERROR, "spine.ko refused the policy", "why", strerror(-error->error),
				 NULL);
	return NL_SKIP;
}

/* A full socket drops whatever comes next, also a rare decision's only record or a label request. */
static void socket_enlarge(struct nl_sock *socket)
{
	const int size = RECEIVE_BUFFER_BYTES;

	if (setsockopt(nl_socket_get_fd(socket), SOL_SOCKET, SO_RCVBUFFORCE, &size, sizeof(size)))
		keel_log(KEEL_LOG_WARNING, "cannot enlarge the buffer for the records of spine.ko", "why",
			 strerror(errno), NULL);
}

int spine_open(int state, int vectors, int helpers, int devices, const struct spine_face *face, struct spine **out)
{
	struct spine *s = calloc(1, sizeof(*s));
	int group;

	if (!s)
		return -ENOMEM;
	s->face = *face;
	s->state = state;
	s->vectors = vectors;
	s->helpers = helpers;
	s->devices = devices;
	s->socket = nl_socket_alloc();
	if (!s->socket || genl_connect(s->socket)) {
		spine_close(&s);
		return -ENOTSUP;
	}
	socket_enlarge(s->socket);
	/* tells when a module comes; without it, this one is found within a second */
	group = genl_ctrl_resolve_grp(s->socket, "nlctrl", "notify");
	if (group > 0)
		nl_socket_add_membership(s->socket, group);
	if (nl_socket_set_nonblocking(s->socket)) {
		spine_close(&s);
		return -ENOTSUP;
	}
	nl_socket_disable_auto_ack(s->socket);
	nl_socket_disable_seq_check(s->socket);
	nl_socket_modify_cb(s->socket, NL_CB_VALID, NL_CB_CUSTOM, on_message, s);
	nl_socket_modify_cb(s->socket, NL_CB_ACK, NL_CB_CUSTOM, on_done, s);
	nl_socket_modify_err_cb(s->socket, NL_CB_CUSTOM, on_error, s);
	spine_beat(s);
	*out = s;
	return 0;
}

void spine_close(struct spine **spine)
{
	struct spine *s = keel_take(*spine);

	if (!s)
		return;
	nl_socket_free(s->socket);
	free(s);
}

/* A socket of its own: an answer must not come among the module's questions. For a family that is not there, the kernel would start modprobe each time. */
static int find_family(void)
{
	struct nl_sock *socket = access("/sys/module/spine", F_OK) ? NULL : nl_socket_alloc();
	int family = socket && !genl_connect(socket) ? genl_ctrl_resolve(socket, OSNC_ACCESS_FAMILY) : 0;

	nl_socket_free(socket);
	return family > 0 ? family : 0;
}

void spine_beat(struct spine *s)
{
	static const int attributes[] = { OSNC_ACCESS_ATTR_STATE, OSNC_ACCESS_ATTR_VECTORS };
	static const int helper_attributes[] = { OSNC_ACCESS_ATTR_STATE, OSNC_ACCESS_ATTR_HELPERS };
	static const int device_attributes[] = { OSNC_ACCESS_ATTR_STATE, OSNC_ACCESS_ATTR_DEVICES };
	const uint32_t values[] = { (uint32_t)s->state, (uint32_t)s->vectors };
	const uint32_t helper_values[] = { (uint32_t)s->state, (uint32_t)s->helpers };
	const uint32_t device_values[] = { (uint32_t)s->state, (uint32_t)s->devices };

	s->family = find_family();
	s->connected &= s->family != 0;
	if (!s->family)
		return;
	send_message(s, OSNC_ACCESS_CMD_CONNECT, NLM_F_ACK, values, attributes, KEEL_COUNT(attributes));
	send_message(s, OSNC_ACCESS_CMD_HELPERS, 0, helper_values, helper_attributes, KEEL_COUNT(helper_attributes));
	send_message(s, OSNC_ACCESS_CMD_DEVICES, 0, device_values, device_attributes, KEEL_COUNT(device_attributes));
}

static int on_request_error(struct sockaddr_nl *from, struct nlmsgerr *error, void *arg)
{
	int *result = arg;

	*result = error->error;
	return NL_STOP;
}

static bool message_put_trial(struct nl_msg *message, const struct spine_trial *trial)
{
	if (!trial->name)
		return !nla_put_u32(message, OSNC_ACCESS_ATTR_SID, trial->sid);
	return !nla_put_u32(message, OSNC_ACCESS_ATTR_PROGRAM, (uint32_t)trial->program) &&
	       !nla_put_string(message, OSNC_ACCESS_ATTR_NAME, trial->name);
}

/* Waits for the module's answer, on a socket of its own. Returns 0 or -errno. */
static int request_run(const struct spine *s, int family, uint8_t command, const struct spine_trial *trial)
{
	struct nl_sock *socket = nl_socket_alloc();
	struct nl_msg *message = nlmsg_alloc();
	int result = -EIO;
	bool is_ready = socket && message && !genl_connect(socket);

	if (is_ready)
		is_ready = genlmsg_put(message, NL_AUTO_PORT, NL_AUTO_SEQ, family, 0, 0, command,
				       OSNC_ACCESS_FAMILY_VERSION) &&
			   !nla_put_u32(message, OSNC_ACCESS_ATTR_STATE, (uint32_t)s->state);
	if (is_ready && trial)
		is_ready = message_put_trial(message, trial);
	if (is_ready) {
		nl_socket_modify_err_cb(socket, NL_CB_CUSTOM, on_request_error, &result);
		if (nl_send_auto(socket, message) > 0 && nl_wait_for_ack(socket) >= 0)
			result = 0;
	}
	nlmsg_free(message);
	nl_socket_free(socket);
	return result;
}

int spine_renew(const struct spine *s)
{
	const int family = find_family();

	if (!family)
		return 0;
	return request_run(s, family, OSNC_ACCESS_CMD_RENEW, NULL) ? -EIO : 1;
}

int spine_try(const struct spine *s, const struct spine_trial *trial)
{
	return request_run(s, s->family, OSNC_ACCESS_CMD_TRY, trial);
}

int spine_instance(const struct spine *s)
{
	return s->family;
}

int spine_fd(const struct spine *s)
{
	return nl_socket_get_fd(s->socket);
}

void spine_read(struct spine *s)
{
	nl_recvmsgs_default(s->socket);
}

/* The module queues a batch of requests before each CONNECT returns. */
void spine_sync(struct spine *s)
{
	struct pollfd readable = { .fd = spine_fd(s), .events = POLLIN };
	unsigned before, messages = 0;

	do {
		before = s->answered;
		spine_beat(s);
		while (messages++ < SYNC_MESSAGES_MAX && poll(&readable, 1, 0) > 0)
			spine_read(s);
	} while (s->answered != before);
}

bool spine_connected(const struct spine *s)
{
	return s->connected;
}

unsigned spine_refused(void)
{
	FILE *file = fopen("/sys/module/spine/parameters/refused", "re");
	unsigned n = 0;

	if (!file)
		return 0;
	if (fscanf(file, "%u", &n) != 1)
		n = 0;
	fclose(file);
	return n;
}

unsigned spine_lost(const struct spine *s)
{
	return s->lost;
}
