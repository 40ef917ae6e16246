// SPDX-License-Identifier: GPL-2.0-or-later
#include "porcupined/store/index/index_fault.h"

#include <lmdb.h>
#include <pthread.h>
#include <setjmp.h>
#include <signal.h>
#include <stdatomic.h>
#include <unistd.h>

#include "porcupined/store/index/life.h"
#include "tools/lib/keel/cleanup.h"

#define WATCHED_MAX (STORE_BUCKETS + 64) /* a store for each bucket, and the halves of splits */

static const int signals[] = { SIGSEGV, SIGBUS, SIGABRT };
static struct sigaction earlier[KEEL_COUNT(signals)];
static atomic_int watched[WATCHED_MAX]; /* descriptors plus 1 */
static _Thread_local sigjmp_buf *volatile landing;

int index_fault_guard(int (*read)(void *arg), void *arg)
{
	sigjmp_buf here;
	int code;

	if (sigsetjmp(here, 0)) {
		landing = NULL;
		return MDB_CORRUPTED;
	}
	landing = &here;
	code = read(arg);
	landing = NULL;
	return code;
}

void index_fault_raise(void)
{
	if (landing)
		siglongjmp(*landing, 1);
}

static void signal_handle(int number, siginfo_t *info, void *context)
{
	const bool sent = info->si_code <= 0;
	/* Such as that of a watchdog. */
	const bool foreign = sent && info->si_pid != getpid();

	if (!sent)
		index_fault_raise();
	for (size_t i = 0; !foreign && i < WATCHED_MAX; i++)
		if (watched[i])
			unlinkat(watched[i] - 1, LIFE_FILE, 0);
	for (size_t i = 0; i < KEEL_COUNT(signals); i++)
		sigaction(signals[i], &earlier[i], NULL);
	/* A faulting instruction runs again by itself, so a core dump shows it. */
	if (sent)
		raise(number);
}

/* With SA_NODEFER, leaving the handler needs no change of the signal mask, which would cost each guard a system call. */
static void signals_catch(void)
{
	const struct sigaction action = { .sa_sigaction = signal_handle,
					  .sa_flags = SA_SIGINFO | SA_NODEFER | SA_ONSTACK };

	for (size_t i = 0; i < KEEL_COUNT(signals); i++)
		sigaction(signals[i], &action, &earlier[i]);
}

static void watched_replace(int from, int to)
{
	for (size_t i = 0; i < WATCHED_MAX; i++)
		if (atomic_compare_exchange_strong(&watched[i], &(int){ from }, to))
			return;
}

void index_fault_watch(int dir)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, signals_catch);
	watched_replace(0, dir + 1);
}

void index_fault_forget(int dir)
{
	watched_replace(dir + 1, 0);
}
