// SPDX-License-Identifier: GPL-2.0-or-later
/* The tests (RFC 5228 5, and those of the extensions). */
#include "porcupined/message/message.h"
#include "porcupined/filter/sieve/run.h"

/* Returns true to end the visit. */
typedef bool field_visitor(struct sieve_match *match, struct sieve_field *field);

static bool field_count(struct sieve_match *match, struct sieve_field *field)
{
	match->count++;
	return false;
}

/* Visits the named fields in the order of the names; with a position other than 0, only that one. */
static void fields_walk(struct sieve_match *match, uint64_t position, field_visitor *visit)
{
	uint64_t n = 0;

	for (const struct sieve_string *list = match->node->arguments[0]; list; list = list->next) {
		const struct message_text name = sieve_string_expand(match->run, list);

		for (struct sieve_field *field = NULL; (field = sieve_field_next(match->run, name, field));)
			if ((!position || ++n == position) && (visit(match, field) || position))
				return;
	}
}

/* RFC 5260 6 */
static void fields_visit(struct sieve_match *match, uint64_t position, field_visitor *visit)
{
	const struct sieve_option *index = sieve_option_find(match->node, SIEVE_TAG_INDEX);

	if (index)
		position = index->number;
	if (match->node->tags & TAG(LAST)) {
		struct sieve_match all = *match;

		fields_walk(&all, 0, field_count);
		if (position > all.count)
			return;
		position = all.count + 1 - position;
	}
	fields_walk(match, position, visit);
}

static bool header_feed(struct sieve_match *match, struct sieve_field *field)
{
	return sieve_match_feed(match,
				match->node->tags & TAG(COUNT) ? SIEVE_EMPTY : sieve_field_text(match->run, field));
}

static bool address_feed(struct sieve_match *match, struct sieve_address address)
{
	const uint64_t tags = match->node->tags;
	struct message_text local = sieve_text_slice(address.all, 0, address.local), user;

	if (!(tags & TAGS_PART & ~TAG(ALL)) || tags & TAG(COUNT))
		return sieve_match_feed(match, address.all);
	/* RFC 5228 2.7.4: an invalid address has no parts. */
	if (!sieve_charge_scan(&match->run->task, local.len) || !local.len || local.len == address.all.len)
		return match->run->task.status;
	if (tags & TAG(DOMAIN))
		return sieve_match_feed(match, sieve_text_slice(address.all, address.local + 1, address.all.len));
	if (tags & TAG(LOCALPART))
		return sieve_match_feed(match, local);
	user = sieve_text_split(&local, '+');
	return tags & TAG(USER) ? sieve_match_feed(match, user) : local.at && sieve_match_feed(match, local);
}

static bool addresses_feed(struct sieve_match *match, struct sieve_field *field)
{
	struct message_text packed = sieve_field_addresses(match->run, field);
	struct sieve_address address;

	while (sieve_address_next(&packed, &address))
		if (address_feed(match, address))
			return true;
	return false;
}

static void envelope_feed(struct sieve_match *match)
{
	struct sieve_run *run = match->run;
	const char *const paths[] = { [SIEVE_ENVELOPE_FROM] = run->input->sender,
				      [SIEVE_ENVELOPE_TO] = run->input->recipient,
				      [SIEVE_ENVELOPE_AUTH] = run->input->account };

	for (const struct sieve_string *part = match->node->arguments[0]; part; part = part->next) {
		const enum sieve_envelope_part which = sieve_envelope_parse(&run->task, sieve_string_expand(run, part));
		const struct sieve_address address = sieve_path_split(paths[which]);

		/* The null path is the empty string for every part (RFC 5228 5.4), but does not count (RFC 5231 4.2). */
		if (address.all.len)
			address_feed(match, address);
		else if (!(match->node->tags & TAG(COUNT)))
			sieve_match_feed(match, SIEVE_EMPTY);
	}
}

static bool time_feed(struct sieve_match *match, int64_t time, int original_zone)
{
	const struct sieve_node *node = match->node;
	struct sieve_run *run = match->run;
	const struct message_text part = sieve_string_expand(run, node->arguments[node->word == SIEVE_WORD_DATE]);
	int zone = node->tags & TAG(ORIGINALZONE) ? original_zone : run->input->zone;
	char text[SIEVE_DATE_MAX];

	if (node->tags & TAG(ZONE))
		zone = sieve_zone_parse(&run->task, sieve_option_expand(run, node, SIEVE_TAG_ZONE), zone);
	return !sieve_date_format(&run->task, part, time, zone, text) || sieve_match_feed(match, sieve_text(text));
}

static bool date_feed(struct sieve_match *match, struct sieve_field *field)
{
	struct message_text value = field->raw;
	const uint8_t *semicolon = memrchr(value.at, ';', value.len); /* as in Received */
	int64_t time;
	int zone;

	if (semicolon)
		value = sieve_text_slice(value, (size_t)(semicolon - value.at) + 1, value.len);
	return !sieve_charge(&match->run->task, field->raw.len) ||
	       message_date_parse((const char *)value.at, value.len, &time, &zone) || time_feed(match, time, zone);
}

static void strings_feed(struct sieve_match *match)
{
	for (const struct sieve_string *source = match->node->arguments[0]; source; source = source->next) {
		const struct message_text text = sieve_string_expand(match->run, source);

		/* RFC 5229 5: empty strings do not count. */
		if ((text.len || !(match->node->tags & TAG(COUNT))) && sieve_match_feed(match, text))
			return;
	}
}

static void flags_feed(struct sieve_match *match, unsigned variable)
{
	struct message_text flags = sieve_flags_normalize(match->run, sieve_variable_get(match->run, variable)), flag;

	while ((flag = sieve_flag_next(&flags)).len && !sieve_match_feed(match, flag))
		;
}

/* RFC 5436 2.2: whether the recipient of a mail is online is unknown. */
static void capability_feed(struct sieve_match *match)
{
	struct sieve_run *run = match->run;
	struct sieve_mailto mailto;

	if (!sieve_mailto_read(&run->task, sieve_string_expand(run, match->node->arguments[0]), &mailto) &&
	    message_text_is(sieve_string_expand(run, match->node->arguments[1]), "online"))
		sieve_match_feed(match, sieve_text("maybe"));
}

static bool comparison_run(struct sieve_run *run, const struct sieve_node *node)
{
	struct sieve_match match;

	sieve_match_init(&match, run, node);
	switch (node->word) {
	case SIEVE_WORD_HEADER:
		fields_visit(&match, 0, header_feed);
		break;
	case SIEVE_WORD_ADDRESS:
		fields_visit(&match, 0, addresses_feed);
		break;
	case SIEVE_WORD_DATE:
		fields_visit(&match, 1, date_feed);
		break;
	case SIEVE_WORD_CURRENTDATE:
		time_feed(&match, (int64_t)run->input->now, 0);
		break;
	case SIEVE_WORD_ENVELOPE:
		envelope_feed(&match);
		break;
	case SIEVE_WORD_BODY:
		sieve_body_feed(&match);
		break;
	case SIEVE_WORD_STRING:
		strings_feed(&match);
		break;
	case SIEVE_WORD_HASFLAG:
		if (!node->arguments[0])
			flags_feed(&match, SIEVE_FLAGS_VARIABLE);
		for (const struct sieve_string *name = node->arguments[0]; name; name = name->next)
			flags_feed(&match, name->variable);
		break;
	default:
		capability_feed(&match);
	}
	return sieve_match_end(&match);
}

static bool mailbox_exists(struct sieve_run *run, struct message_text text)
{
	const char *name = sieve_mailbox_normalize(&run->task, text);
	int found;

	if (!name || !strcmp(name, "INBOX"))
		return name;
	if (!run->input->mailbox_exists || !sieve_charge(&run->task, SIEVE_LOOKUP_STEPS))
		return false;
	found = run->input->mailbox_exists(run->input->arg, name);
	return sieve_status(&run->task, found) && found;
}

/* The tests that hold if every string of their list names something that exists. */
static bool existence_run(struct sieve_run *run, const struct sieve_node *node)
{
	struct sieve_mailto mailto;
	bool found = true;

	for (const struct sieve_string *list = node->arguments[0]; list && found; list = list->next) {
		const struct message_text name = sieve_string_expand(run, list);

		if (node->word == SIEVE_WORD_EXISTS)
			found = sieve_field_next(run, name, NULL);
		else if (node->word == SIEVE_WORD_MAILBOXEXISTS)
			found = mailbox_exists(run, name);
		else
			found = !sieve_mailto_read(&run->task, name, &mailto);
	}
	return found;
}

bool sieve_test_run(struct sieve_run *run, const struct sieve_node *node)
{
	const bool any = node->word == SIEVE_WORD_ANYOF;

	run->task.line = node->line;
	if (!sieve_charge(&run->task, 1))
		return false;
	switch (node->word) {
	case SIEVE_WORD_TRUE:
		return true;
	case SIEVE_WORD_FALSE:
		return false;
	case SIEVE_WORD_NOT:
		return !sieve_test_run(run, node->tests);
	case SIEVE_WORD_ALLOF:
	case SIEVE_WORD_ANYOF:
		for (node = node->tests; node; node = node->next)
			if (sieve_test_run(run, node) == any)
				return any;
		return !any;
	case SIEVE_WORD_SIZE:
		return node->tags & TAG(OVER) ? run->input->size > node->number : run->input->size < node->number;
	case SIEVE_WORD_EXISTS:
	case SIEVE_WORD_MAILBOXEXISTS:
	case SIEVE_WORD_METHOD:
		return existence_run(run, node);
	case SIEVE_WORD_ENVIRONMENT:
		return sieve_environment_run(run, node);
	case SIEVE_WORD_SPAMTEST:
		return sieve_spamtest_run(run, node);
	case SIEVE_WORD_DUPLICATE:
		return sieve_duplicate_run(run, node);
	default:
		return comparison_run(run, node);
	}
}
