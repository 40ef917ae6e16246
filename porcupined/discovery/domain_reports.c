// SPDX-License-Identifier: GPL-2.0-or-later
/* The verb domain.reports. Reports are ordinary mail in an account of the domain, which each call reads anew. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>

#include "porcupined/admin/verb.h"
#include "porcupined/filter/report/report.h"
#include "porcupined/link/task.h"
#include "porcupined/node/confined_task.h"
#include "porcupined/node/site/site.h"
#include "tools/lib/keel/cleanup.h"

#define DAYS_DEFAULT 30
#define READINGS_MAX 2 /* at a time on a node, since each may need 200 MiB */

struct reading {
	const struct admin *admin;
	struct store_account account;
};

static _Atomic unsigned readings;

static int summary_fetch(const struct admin *admin, struct link_reports *request, json_t **result)
{
	struct confined_task task = { CONFINED_REPORTS, .progress = admin->progress, .arg = admin->arg };
	struct codec c = codec_writer(&task.request);
	const char *text = NULL;
	int ret;

	task.account = store_id_is_zero(&request->account.id) ? NULL : &request->account;
	link_code_reports(&c, request);
	ret = confined_task_run(&task);
	c = codec_reader(task.reply.data, task.reply.len, NULL);
	if (!ret)
		codec_error(&c, &ret);
	codec_text(&c, &text);
	*result = ret ? NULL : json_loads(text, 0, NULL);
	keel_buffer_free(&task.request);
	keel_buffer_free(&task.reply);
	return ret || *result ? ret : -EPROTO;
}

/* Sets *problem to the cause for which reports cannot arrive. Returns 0, -ENOENT without an account, or -errno. */
static int account_find(struct reading *reading, const char *address, json_t **problem)
{
	const struct admin *admin = reading->admin;
	struct mail_resolve found = { .check_quota = true, .size = 1, .default_quota = admin->default_quota };
	int ret;

	if (!*admin->report_account) {
		*problem =
			json_string("the site asks for no reports: set reports.account, for example to mail-reports");
		return -ENOENT;
	}
	ret = admin_account_find(admin->mail, address, &reading->account);
	/* The former address of a renamed account must not show its mail to this domain's staff. */
	if (!ret && strcmp(reading->account.address, address) != 0)
		ret = -ENOENT;
	if (ret == -ENOENT)
		*problem = json_sprintf(SITE_REPORTS_MISSING, address, address);
	if (ret)
		return ret;
	snprintf(found.address, sizeof(found.address), "%s", address);
	mail_resolve(admin->mail, &found);
	if (!found.call.error && found.full)
		*problem = json_sprintf("%s is over its quota, so new reports are refused", address);
	return found.call.error;
}

static int request_parse(const struct admin *admin, json_t *request, char domain[256], unsigned *days,
			 struct keel_buffer *error)
{
	const json_t *given = json_object_get(request, "days");
	const json_int_t number = given ? json_integer_value(given) : DAYS_DEFAULT;
	const int ret = admin_domain(request, domain, error);

	if (ret)
		return ret;
	if (number < 1 || number > REPORT_DAYS_MAX)
		return admin_say(error, -EINVAL, "days is not a number from 1 to %d", REPORT_DAYS_MAX);
	*days = (unsigned)number;
	return admin_domain_check_local(admin, domain, error);
}

static ADMIN_RUN(reports_read)
{
	struct reading reading = { admin };
	char domain[256], address[STORE_ADDRESS_MAX] = "";
	json_auto_t *problem = NULL;
	unsigned days = DAYS_DEFAULT;
	int ret = request_parse(admin, request, domain, &days, error);

	if (ret)
		return ret;
	if (*admin->report_account)
		snprintf(address, sizeof(address), "%.63s@%s", admin->report_account, domain);
	ret = account_find(&reading, address, &problem);
	if (ret == -ENOENT && problem) {
		reading.account = (struct store_account){ 0 };
		ret = 0;
	}
	if (!ret)
		ret = summary_fetch(
			admin, &(struct link_reports){ reading.account, domain, (uint64_t)time(NULL), days }, result);
	if (ret)
		return admin_say(error, ret, "cannot read the reports in %s: %s", address,
				 ret == -ECONNRESET ? "the process that reads them has died; see the log"
						    : strerror(-ret));
	json_object_set_new(*result, "account", json_string(address));
	json_object_set_new(*result, "problem", problem ? json_incref(problem) : json_string(""));
	return 0;
}

ADMIN_RUN(domain_reports_run)
{
	int ret;

	if (++readings > READINGS_MAX)
		ret = admin_say(error, -EBUSY, "the node is reading reports for %d other requests: try again",
				READINGS_MAX);
	else
		ret = reports_read(admin, request, result, error);
	readings--;
	return ret;
}
