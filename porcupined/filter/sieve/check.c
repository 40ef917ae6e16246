// SPDX-License-Identifier: GPL-2.0-or-later
/* The rules for arguments that a signature cannot express. Errors in constants are found here, before any delivery. */
#include "porcupined/filter/sieve/argument.h"
#include "porcupined/filter/sieve/regex.h"
#include "porcupined/filter/sieve/script.h"
#include "tools/lib/keel/cleanup.h"

/* Returns whether there is a constant string, to whose line errors then refer. */
static bool constant_select(struct sieve_compiler *c, const struct sieve_string *string)
{
	if (string)
		c->task.line = string->line;
	return string && !string->references && !c->task.status;
}

static void capability_require(struct sieve_compiler *c, const struct sieve_string *name)
{
	c->task.line = name->line;
	for (unsigned i = SIEVE_EXTENSION_BASE + 1; i < SIEVE_EXTENSION_END; i++) {
		if (!message_text_is(name->text, sieve_extension_names[i]))
			continue;
		c->extensions |= 1u << i;
		if (i == SIEVE_EXTENSION_SECONDS) /* RFC 6131 2 */
			c->extensions |= 1u << SIEVE_EXTENSION_VACATION;
		if (i == SIEVE_EXTENSION_SPAMTESTPLUS) /* RFC 5235 3.2.2 */
			c->extensions |= 1u << SIEVE_EXTENSION_SPAMTEST;
		return;
	}
	sieve_fail(&c->task, "require: the extension \"%.*s\" is not supported", SIEVE_SHOWN(name->text));
}

static void comparator_check(struct sieve_compiler *c, struct sieve_node *node, struct message_text name)
{
	if (message_text_is(name, "i;octet"))
		node->comparator = SIEVE_OCTET;
	else if (message_text_is(name, "i;ascii-numeric"))
		node->comparator = SIEVE_NUMERIC;
	else if (!message_text_is(name, "i;ascii-casemap"))
		sieve_fail(&c->task, "unknown comparator \"%.*s\": use i;ascii-casemap, i;octet or i;ascii-numeric",
			   SIEVE_SHOWN(name));
	if (node->comparator != SIEVE_NUMERIC)
		return;
	if (!sieve_compiler_has(c, SIEVE_EXTENSION_NUMERIC))
		sieve_fail(&c->task,
			   "the comparator needs require \"comparator-i;ascii-numeric\" at the start of the script");
	if (node->tags & (TAG(CONTAINS) | TAG(MATCHES) | TAG(REGEX)))
		sieve_fail(&c->task, "i;ascii-numeric compares whole values: use :is, :value or :count");
}

static void relation_check(struct sieve_compiler *c, struct sieve_node *node, struct message_text name)
{
	static const char *const names[] = {
		[SIEVE_LESS] = "lt",    [SIEVE_LESS | SIEVE_EQUAL] = "le",    [SIEVE_EQUAL] = "eq",
		[SIEVE_GREATER] = "gt", [SIEVE_GREATER | SIEVE_EQUAL] = "ge", [SIEVE_LESS | SIEVE_GREATER] = "ne",
	};

	for (size_t i = 1; i < KEEL_COUNT(names); i++)
		if (message_text_is(name, names[i]))
			node->relation = (uint8_t)i;
	if (!node->relation)
		sieve_fail(&c->task, "unknown relation \"%.*s\": use gt, ge, lt, le, eq or ne", SIEVE_SHOWN(name));
}

static void option_check(struct sieve_compiler *c, struct sieve_node *node, const struct sieve_option *option)
{
	const bool constant = constant_select(c, option->strings);
	const struct message_text text = option->strings ? option->strings->text : SIEVE_EMPTY;

	if (option->tag == SIEVE_TAG_COMPARATOR)
		comparator_check(c, node, text);
	else if (option->tag == SIEVE_TAG_VALUE || option->tag == SIEVE_TAG_COUNT)
		relation_check(c, node, text);
	else if ((option->tag == SIEVE_TAG_INDEX || option->tag == SIEVE_TAG_INDEX_EDIT) && !option->number)
		sieve_fail(&c->task, ":index counts from 1");
	else if (option->tag == SIEVE_TAG_ZONE && constant)
		sieve_zone_parse(&c->task, text, 0);
	else if (option->tag == SIEVE_TAG_FROM && constant && text.len)
		sieve_address_parse(&c->task, text);
	else if (option->tag == SIEVE_TAG_IMPORTANCE && constant)
		sieve_importance_check(&c->task, text);
}

static void first_argument_check(struct sieve_compiler *c, const struct sieve_node *node, struct sieve_string *string)
{
	const bool constant = constant_select(c, string);
	struct sieve_mailto mailto;

	switch (node->word) {
	case SIEVE_WORD_REQUIRE:
		capability_require(c, string);
		break;
	case SIEVE_WORD_SET:
	case SIEVE_WORD_SETFLAG:
	case SIEVE_WORD_ADDFLAG:
	case SIEVE_WORD_REMOVEFLAG:
	case SIEVE_WORD_HASFLAG:
		sieve_variable_compile(c, string);
		break;
	case SIEVE_WORD_GLOBAL:
		sieve_global_compile(c, string);
		break;
	case SIEVE_WORD_INCLUDE:
		if (string->references || !string->text.len)
			sieve_fail(&c->task, "include needs a constant name of a script");
		c->script.needs |= SIEVE_NEEDS_BODY | SIEVE_NEEDS_STATE;
		break;
	default:
		break;
	}
	if (!constant)
		return;
	if (node->word == SIEVE_WORD_FILEINTO)
		sieve_mailbox_parse(&c->task, string->text);
	else if (node->word == SIEVE_WORD_REDIRECT)
		sieve_address_parse(&c->task, string->text);
	else if (node->word == SIEVE_WORD_NOTIFY)
		sieve_mailto_parse(&c->task, string->text, &mailto);
	else if (node->word == SIEVE_WORD_ENVELOPE)
		sieve_envelope_parse(&c->task, string->text);
	else if (node->word == SIEVE_WORD_ADDHEADER || node->word == SIEVE_WORD_DELETEHEADER)
		sieve_field_name_check(&c->task, string->text);
}

void sieve_node_check(struct sieve_compiler *c, struct sieve_node *node)
{
	const struct sieve_string *part = node->arguments[node->word == SIEVE_WORD_DATE];
	char date[SIEVE_DATE_MAX];

	c->task.line = node->line;
	if (node->word == SIEVE_WORD_SIZE && !node->tags)
		sieve_fail(&c->task, "size needs :over or :under");
	if ((node->tags & TAGS_INDEX) == TAG(LAST))
		sieve_fail(&c->task, ":last needs :index");
	if (node->word == SIEVE_WORD_DELETEHEADER &&
	    (node->tags & (TAG(INDEX_EDIT) | TAG(LAST_EDIT))) == TAG(LAST_EDIT))
		sieve_fail(&c->task, ":last needs :index");
	for (const struct sieve_option *option = node->options; option; option = option->next)
		option_check(c, node, option);
	for (struct sieve_string *string = node->arguments[0]; string; string = string->next)
		first_argument_check(c, node, string);
	if ((node->word == SIEVE_WORD_DATE || node->word == SIEVE_WORD_CURRENTDATE) && constant_select(c, part))
		sieve_date_format(&c->task, part->text, 0, 0, date);
	for (struct sieve_string *key = node->keys; key && node->tags & TAG(REGEX); key = key->next)
		if (constant_select(c, key))
			key->regex = sieve_regex_compile(&c->task, key->text, node->comparator == SIEVE_CASEMAP);
	if (node->tags & TAG(REGEX) && node->word == SIEVE_WORD_BODY)
		sieve_regex_join(&c->task, node->keys);
	/* A key of hasflag is a list itself. */
	if (node->tags & TAG(CONTAINS) && node->word != SIEVE_WORD_HASFLAG)
		node->automaton = sieve_keys_compile(&c->task, node->keys, node->comparator == SIEVE_CASEMAP);
	if (node->word == SIEVE_WORD_BODY)
		c->script.needs |= SIEVE_NEEDS_BODY;
	if (node->word == SIEVE_WORD_DUPLICATE || node->word == SIEVE_WORD_MAILBOXEXISTS)
		c->script.needs |= SIEVE_NEEDS_STATE;
}
