// SPDX-License-Identifier: GPL-2.0-or-later
/* dvmctl broker: asks a running broker by its control socket. */
#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "tools/dvmctl/broker.h"
#include "tools/lib/keel/control.h"

/* A script that revokes on several brokers must get past one that hangs. Two verbs take as long as their work. */
static unsigned request_timeout(const json_t *request)
{
	const char *verb = json_string_value(json_object_get(request, "verb")) ?: "";

	if (!strcmp(verb, "flush") || !strcmp(verb, "explain"))
		return 0;
	if (!strcmp(verb, "compare") || !strcmp(verb, "drop"))
		return 0;
	return BROKER_TIMEOUT_SECONDS;
}

json_t *broker_ask(const struct given *given, json_t *request, int *status)
{
	const char *path = given->socket ?: BROKER_SOCKET, *why;
	json_t *answer = NULL;
	const int ret = request ? keel_control_request(path, request, NULL, NULL, request_timeout(request), &answer)
				: -ENOMEM;

	json_decref(request);
	if (ret) {
		fprintf(stderr, "dvmctl: no response from %s: %s%s\n", path, strerror(-ret),
			ret == -ETIMEDOUT ? "; the broker may still carry out the command" : "");
		*status = EXIT_UNREAD;
		return NULL;
	}
	*status = json_is_true(json_object_get(answer, "ok")) ? EXIT_DONE : EXIT_REFUSED;
	if (given->json) {
		json_dumpf(answer, stdout, JSON_INDENT(2) | JSON_PRESERVE_ORDER);
		putchar('\n');
	} else if (*status) {
		why = json_string_value(json_object_get(answer, "error"));
		fprintf(stderr, "dvmctl: %s\n", why ?: "refused");
	} else {
		return answer;
	}
	json_decref(answer);
	return NULL;
}

static json_int_t number(const json_t *of, const char *name)
{
	return json_integer_value(json_object_get(of, name));
}

static const char *text(const json_t *of, const char *name)
{
	return json_string_value(json_object_get(of, name)) ?: "";
}

/* "name number" for each that is not 0, on one line */
static void print_counts(const char *what, json_t *counts)
{
	const char *name;
	json_t *value;

	printf("%s", what);
	json_object_foreach(counts, name, value)
		if (json_integer_value(value))
			printf(" %s %" JSON_INTEGER_FORMAT, name, json_integer_value(value));
	putchar('\n');
}

int run_broker_status(const struct given *given, char **operands, int n)
{
	int status;
	json_t *answer = broker_ask(given, json_pack("{s:s}", "verb", "status"), &status);
	const json_t *releases = json_object_get(answer, "releases");

	(void)operands;
	(void)n;
	if (!answer)
		return status;
	printf("serving %s for %" JSON_INTEGER_FORMAT " seconds in %s mode%s\n", text(answer, "upstream"),
	       number(answer, "uptime"), text(answer, "mode"),
	       json_is_true(json_object_get(answer, "verifies")) ? "" : "; JDK image not found");
	printf("cache: %" JSON_INTEGER_FORMAT " objects, %" JSON_INTEGER_FORMAT " bytes\n", number(answer, "objects"),
	       number(answer, "octets"));
	printf("releases: %" JSON_INTEGER_FORMAT " files, %" JSON_INTEGER_FORMAT " bytes, %" JSON_INTEGER_FORMAT
	       " changes seen upstream\n",
	       number(releases, "files"), number(releases, "bytes"), number(releases, "changes"));
	print_counts("responses:", json_object_get(answer, "answers"));
	print_counts("classes:", json_object_get(answer, "classes"));
	if (*text(answer, "retired"))
		printf("warning: %s\n", text(answer, "retired"));
	json_decref(answer);
	return status;
}

/* url: a URL, or only its path. */
static json_t *request_for_url(const char *verb, const char *url)
{
	const char *host = strstr(url, "://"), *path = host ? strchr(host + 3, '/') : url;

	return json_pack("{s:s, s:s}", "verb", verb, "path", path ?: "/");
}

int run_broker_compare(const struct given *given, char **operands, int n)
{
	int status;
	json_t *answer = broker_ask(given, request_for_url("compare", n ? operands[0] : "/"), &status), *release;
	size_t i;

	if (!answer)
		return status;
	json_array_foreach(json_object_get(answer, "releases"), i, release)
		printf("%-8s /%s%s%s\n", text(release, "state"), text(release, "path"),
		       *text(release, "why") ? ": " : "", text(release, "why"));
	printf("%" JSON_INTEGER_FORMAT " unchanged, %" JSON_INTEGER_FORMAT " changed, %" JSON_INTEGER_FORMAT
	       " unknown\n",
	       number(answer, "unchanged"), number(answer, "changed"), number(answer, "unknown"));
	json_decref(answer);
	return status;
}

int run_broker_drop(const struct given *given, char **operands, int n)
{
	int status;
	json_t *answer = broker_ask(given, request_for_url("drop", operands[0]), &status);

	if (!answer)
		return status;
	printf("%" JSON_INTEGER_FORMAT " files dropped\n", number(answer, "releases"));
	json_decref(answer);
	return status;
}

int run_broker_explain(const struct given *given, char **operands, int n)
{
	json_t *answer, *notes, *note;
	int status;
	size_t i;

	(void)n;
	answer = broker_ask(given, request_for_url("explain", operands[0]), &status);
	if (!answer)
		return status;
	printf("upstream %s\nserved %s, %" JSON_INTEGER_FORMAT " bytes\n", text(answer, "input"),
	       text(answer, "served"), number(answer, "size"));
	printf("%" JSON_INTEGER_FORMAT " classes: %" JSON_INTEGER_FORMAT " rewritten, %" JSON_INTEGER_FORMAT
	       " unchanged; hooked %" JSON_INTEGER_FORMAT ", guarded %" JSON_INTEGER_FORMAT
	       ", certified %" JSON_INTEGER_FORMAT ", ticks %" JSON_INTEGER_FORMAT "\n",
	       number(answer, "classes"), number(answer, "rewritten"), number(answer, "nothing"),
	       number(answer, "hooked"), number(answer, "guarded"), number(answer, "certified"),
	       number(answer, "ticks"));
	printf("upstream signature: %s\n", text(answer, "upstream_signature"));
	json_array_foreach(json_object_get(answer, "nested"), i, note)
		printf("nested archive: %s\n", json_string_value(note) ?: "");
	if (*text(answer, "removed_signatures"))
		printf("removed upstream signatures: %s\n", text(answer, "removed_signatures"));
	notes = json_object_get(answer, "notes");
	json_array_foreach(notes, i, note)
		printf("%s: %s %s%s%s\n", text(note, "entry"), text(note, "outcome"), text(note, "fault"),
		       text(note, "reason"), *text(note, "error") ? " (throws the error)" : "");
	json_decref(answer);
	return status;
}

int run_broker_policy(const struct given *given, char **operands, int n)
{
	int status;
	json_t *answer = broker_ask(given, json_pack("{s:s}", "verb", "policy"), &status);

	(void)operands;
	(void)n;
	if (!answer)
		return status;
	printf("%spolicy %s\n", text(answer, "text"), text(answer, "digest"));
	json_decref(answer);
	return status;
}

int run_broker_flush(const struct given *given, char **operands, int n)
{
	int status;
	json_t *answer = broker_ask(given, json_pack("{s:s}", "verb", "flush"), &status);

	(void)operands;
	(void)n;
	if (!answer)
		return status;
	printf("%" JSON_INTEGER_FORMAT " objects removed, %" JSON_INTEGER_FORMAT " files of releases dropped\n",
	       number(answer, "objects"), number(answer, "releases"));
	json_decref(answer);
	return status;
}
