// SPDX-License-Identifier: GPL-2.0-or-later
/* An LD_PRELOAD library that caps LMDB's map, because valgrind has no room for the 256 GiB of the store's index. */
#include <dlfcn.h>
#include <lmdb.h>

#define MAP_MAX ((size_t)1 << 30)

int mdb_env_set_mapsize(MDB_env *env, size_t size)
{
	int (*real)(MDB_env *, size_t) = (int (*)(MDB_env *, size_t))dlsym(RTLD_NEXT, "mdb_env_set_mapsize");

	return real(env, size < MAP_MAX ? size : MAP_MAX);
}
