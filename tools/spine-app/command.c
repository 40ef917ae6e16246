// SPDX-License-Identifier: GPL-2.0-or-later
/* spine-app: the host programs of the shipped applications and, with --socket, their plain socket counterparts. */
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "tools/lib/keel/cleanup.h"
#include "tools/lib/keel/subcommand.h"
#include "tools/spine-app/app.h"

#define AT(field) offsetof(struct options, field)
#define ROWS(rows) rows, KEEL_COUNT(rows)

struct command {
	struct keel_subcommand subcommand;
	int (*run)(const struct options *options, char **operands, int count);
};

/* clang-format off */
static const struct keel_option common_rows[] = {
	{ "device", 'd', KEEL_OPTION_STRING, AT(device), "NAME", "Use the extension on this spine device." },
	{ "socket", 'S', KEEL_OPTION_FLAG, AT(socket), NULL, "Use plain UDP sockets instead of SPINE." },
};

static const struct keel_option video_rows[] = {
	{ "size", 's', KEEL_OPTION_STRING, AT(size), "WxH", "Size of the window (default: 640x480)." },
	{ "position", 'p', KEEL_OPTION_STRING, AT(position), "X,Y", "Window's top left corner (default: 0,0)." },
	{ "screen", 'm', KEEL_OPTION_STRING, AT(screen), "WxH", "Display mode (default: 1024x768)." },
	{ "control", 'c', KEEL_OPTION_STRING, AT(control), "ENDPOINT/KEY", "Accept moves on this endpoint." },
};

#define ROW_COUNT { "count", 'n', KEEL_OPTION_NUMBER, AT(count), "N", "Exit after N messages." }

static const struct keel_option lrp_rows[] = {
	ROW_COUNT,
	{ "quiet", 'q', KEEL_OPTION_FLAG, AT(quiet), NULL, "Print only the totals." },
	{ "work", 'w', KEEL_OPTION_NUMBER, AT(work), "US", "Microseconds of CPU time to spend per datagram." },
};

static const struct keel_option cache_rows[] = {
	{ "memcached", 'M', KEEL_OPTION_STRING, AT(memcached), "IPV4:PORT", "Fetch items from this server by TCP." },
	{ "directory", 'D', KEEL_OPTION_STRING, AT(directory), "PATH", "Serve blocks of the files below PATH." },
	{ "ttl", 't', KEEL_OPTION_NUMBER, AT(ttl), "SECONDS", "Lifetime of a cached reply (default: 1)." },
};

static const struct keel_option send_rows[] = {
	{ "timeout", 'T', KEEL_OPTION_NUMBER, AT(timeout), "SECONDS", "Time for members to respond (default: 10)." },
};

static const struct keel_option receive_rows[] = { ROW_COUNT };

static const struct command commands[] = {
	{ { "video play", "IPV4:PORT PCI", "Show an RFC 4175 video stream.", ROWS(video_rows), 2, 2,
	    .details = "PCI is the address of a display device without a driver, as 'lspci -D' prints it." },
	  video_play },
	{ { "video move", "[MAC/]ENDPOINT/KEY X,Y", "Move a video player's window.", NULL, 0, 2, 2 }, video_move },
	{ { "lrp", "IPV4:PORT[-PORT]", "Receive datagrams through a ring.", ROWS(lrp_rows), 1, 1 }, lrp_receive },
	{ { "cache", "IPV4:PORT", "Answer memcached get requests over UDP.", ROWS(cache_rows), 1, 1,
	    .example = "spine-app cache --device spine0 --memcached 127.0.0.1:11211 192.0.2.1:11211" },
	  cache_serve },
	{ { "multicast send", "DESTINATION...", "Send each input line to a group.", ROWS(send_rows), 1, MULTICAST_MEMBERS,
	    .details = "DESTINATION is the group's ENDPOINT/KEY, or with --socket each member's IPV4:PORT." },
	  multicast_send },
	{ { "multicast receive", "ADDRESS", "Print a group's messages.", ROWS(receive_rows), 1, 1,
	    .details = "ADDRESS is ENDPOINT/KEY, or with --socket IPV4:PORT." },
	  multicast_receive },
};
/* clang-format on */

static const struct keel_options program = {
	.program = "spine-app",
	.synopsis = "COMMAND {--device NAME | --socket} [ARGUMENT]...",
	.summary = "Run the host programs of the SPINE applications.",
	.stop_at_first = true,
	.manual_section = 8,
};

static const struct keel_subcommands table = {
	.global = &program,
	.rows = commands,
	.stride = sizeof(*commands),
	.n = KEEL_COUNT(commands),
	.all = common_rows,
	.all_n = KEEL_COUNT(common_rows),
	.statuses = "0 success; 1 failure; 2 usage error.",
};

int main(int argc, char **argv)
{
	KEEL_CLEANUP(keel_buffer_free) struct keel_buffer text;
	struct options options = { .size = "640x480", .position = "0,0", .screen = "1024x768", .ttl = 1, .timeout = 10 };
	const void *row;
	int first, status;

	keel_buffer_init(&text, 0);
	first = keel_subcommands_parse(&table, argc, argv, &options, &options, &row, &text);
	if (first < 0) {
		fputs(keel_buffer_text(&text), first == -ECANCELED ? stdout : stderr);
		return first == -ECANCELED ? EXIT_SUCCESS : EXIT_USAGE;
	}
	if (!options.device == !options.socket)
		errx(EXIT_USAGE, "give either --device NAME or --socket");
	if (options.ttl > 86400 || options.timeout > 86400 || options.work > 1000000)
		errx(EXIT_USAGE, "--ttl and --timeout are at most 86400, and --work is at most 1000000");
	status = ((const struct command *)row)->run(&options, argv + first, argc - first);
	if (fflush(stdout))
		err(EXIT_FAILURE, "cannot write to standard output");
	return status;
}
