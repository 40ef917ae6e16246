// SPDX-License-Identifier: GPL-2.0-or-later
#include "jvm-broker/rewrite/runtime.h"

#include <errno.h>
#include <stdio.h>

#include "jvm-broker/rewrite/assembly.h"

#define VERSION 49 /* class file version: the last whose code needs no frames */

#define STRING "Ljava/lang/String;"
#define CLASS "Ljava/lang/Class;"
#define OBJECT "Ljava/lang/Object;"

/* Takes an amount from what is left of FIELD; throws if that was too much, or anything was before. */
#define TAKE(field, amount, what) \
	"getstatic @Meter.over " STRING " | ifnonnull stop \n" \
	"getstatic @Meter." field " J | " amount " | lsub | dup2 | putstatic @Meter." field \
	" J | lconst_0 | lcmp | ifge done \n" \
	"stop: | ldc_w more " what " than is allowed | invokestatic @Meter.stop (" STRING ")V \n" \
	"done: | return | end \n"

/* clang-format off */
/* Threads that count at the same time may count one for two; that there was too much is seen by all. */
static const char meter[] =
	"field 74 over " STRING "\n"
	"field 10 work J $0 \n field 10 octets J $1 \n field 10 threads J $2 \n field 10 resources J $3 \n"
	"method 9 workLeft ()J 2 0 \n getstatic @Meter.work J | lreturn | end \n"
	/* an object; an array of so many, each so large; so many octets */
	"method 9 allocate ()V 2 0 \n"
	"bipush 16 | i2l | invokestatic @Meter.allocate (J)V | return | end \n"
	"method 9 allocate (II)V 4 2 \n"
	"iload_0 | i2l | iload_1 | i2l | lmul | invokestatic @Meter.allocate (J)V | return | end \n"
	"method 9 allocate (J)V 4 2 \n"
	"lload_0 | lconst_0 | lcmp | iflt done \n"
	TAKE("octets", "lload_0", "memory")
	/* its start() is about to be called; it may be no thread */
	"method 9 start (" OBJECT ")V 4 1 \n"
	"aload_0 | instanceof java/lang/Thread | ifeq done \n"
	TAKE("threads", "lconst_1", "threads")
	"method 9 open ()V 4 0 \n"
	TAKE("resources", "lconst_1", "files and connections")
	"method 10 stop (" STRING ")V 3 1 \n"
	"getstatic @Meter.over " STRING " | ifnonnull again | aload_0 | putstatic @Meter.over " STRING "\n"
	"again: | new @Exhausted | dup | getstatic @Meter.over " STRING "\n"
	"invokespecial @Exhausted.<init> (" STRING ")V | athrow | end \n";

/* Called on method entry and on each loop iteration. */
static const char tick_shared[] =
	"method 9 tick ()V 4 0 \n"
	TAKE("work", "lconst_1", "work");

/*
 * If only work is limited, a negative counter is itself the stop flag. The volatile read, which keeps the JIT from
 * optimizing the loop around it, is then unnecessary.
 */
static const char tick_alone[] =
	"method 9 tick ()V 4 0 \n"
	"getstatic @Meter.work J | lconst_1 | lsub | dup2 | putstatic @Meter.work J | lconst_0 | lcmp | ifge done \n"
	"ldc_w more work than is allowed | invokestatic @Meter.stop (" STRING ")V \n"
	"done: | return | end \n";

/*
 * The meter of one domain; # stands for its name. A tick only counts down 'slice'. The volatile flag is read when the
 * next slice is taken from 'work', so every thread of the domain stops within one slice.
 */
#define OWN "@" REWRITE_DOMAIN_METER "#."
#define OWN_TAKE(field, amount, what) \
	"getstatic " OWN field " J | " amount " | lsub | dup2 | putstatic " OWN field " J | lconst_0 | lcmp | ifge done \n" \
	"ldc_w domain # used more " what " than is allowed | invokestatic " OWN "stop (" STRING ")V \n" \
	"done: | return | end \n"

static const char domain_meter[] =
	"field 74 over " STRING "\n field 10 slice I \n"
	"field 10 work J $0 \n field 10 octets J $1 \n field 10 threads J $2 \n field 10 resources J $3 \n"
	"method 9 tick ()V 2 0 \n"
	"getstatic " OWN "slice I | iconst_1 | isub | dup | putstatic " OWN "slice I | ifge done \n"
	"invokestatic " OWN "refill ()V | done: | return | end \n"
	"method 42 refill ()V 5 2 \n"
	"getstatic " OWN "over " STRING " | ifnonnull stop | getstatic " OWN "work J | lconst_0 | lcmp | ifgt take \n"
	"stop: | ldc_w domain # used more work than is allowed | invokestatic " OWN "stop (" STRING ")V \n"
	"take: | getstatic " OWN "work J | lconst_1 | bipush 20 | lshl | invokestatic java/lang/Math.min (JJ)J | lstore_0 \n"
	"getstatic " OWN "work J | lload_0 | lsub | putstatic " OWN "work J \n"
	"lload_0 | l2i | iconst_1 | isub | putstatic " OWN "slice I | return | end \n"
	"method 9 allocate ()V 2 0 \n"
	"bipush 16 | i2l | invokestatic " OWN "allocate (J)V | return | end \n"
	"method 9 allocate (II)V 4 2 \n"
	"iload_0 | i2l | iload_1 | i2l | lmul | invokestatic " OWN "allocate (J)V | return | end \n"
	"method 9 allocate (J)V 4 2 \n"
	"lload_0 | lconst_0 | lcmp | iflt done \n"
	OWN_TAKE("octets", "lload_0", "memory")
	"method 41 start (" OBJECT ")V 4 1 \n"
	"aload_0 | instanceof java/lang/Thread | ifeq done \n"
	OWN_TAKE("threads", "lconst_1", "threads")
	"method 41 open ()V 4 0 \n"
	OWN_TAKE("resources", "lconst_1", "files and connections")
	"method 10 stop (" STRING ")V 4 1 \n"
	"getstatic " OWN "over " STRING " | ifnonnull again | aload_0 | putstatic " OWN "over " STRING "\n"
	"again: | iconst_0 | putstatic " OWN "slice I | lconst_0 | putstatic " OWN "octets J \n"
	"lconst_0 | putstatic " OWN "threads J | lconst_0 | putstatic " OWN "resources J \n"
	"new @Exhausted | dup | getstatic " OWN "over " STRING "\n"
	"invokespecial @Exhausted.<init> (" STRING ")V | athrow | end \n";

static const char exhausted[] =
	"method 1 <init> (" STRING ")V 2 2 \n"
	"aload_0 | aload_1 | invokespecial java/lang/Error.<init> (" STRING ")V | return | end \n";

/* Certificates are of five words with a dot behind each: what must hold (see certify.c), of which class, and of which other; the name and descriptor of a member */
#define WORD(n) "aload_1 | iload_2 | iconst_" #n " | iadd | aaload \n"
#define PARAMETERS CLASS "[" STRING "I"

static const char certifier[] =
	"method 9 certify (" CLASS STRING ")V 4 4 \n"
	"aload_1 | ldc_w \\. | iconst_m1 | invokevirtual java/lang/String.split (" STRING "I)[" STRING " | astore_2 | iconst_0 | istore_3 \n"
	"next: | iload_3 | iconst_5 | iadd | aload_2 | arraylength | if_icmpge done \n"
	"aload_0 | aload_2 | iload_3 | invokestatic @Certifier.check (" PARAMETERS ")V | iinc 3 5 | goto next \n"
	"done: | return | end \n"

	/* locals: the class, the words, where, the first word, the class that it is about */
	"method 10 check (" PARAMETERS ")V 8 5 \n"
	"aload_1 | iload_2 | aaload | iconst_0 | invokevirtual java/lang/String.charAt (I)C | istore_3 \n"
	"iload_3 | bipush 85 | if_icmpeq above | iload_3 | bipush 80 | if_icmpeq protected | iload_3 | bipush 70 | if_icmpeq protected \n"
	WORD(1) "aload_0 | invokestatic @Certifier.load (" STRING CLASS ")" CLASS " | astore 4 \n"
	"iload_3 | bipush 76 | if_icmpeq done \n"
	"aload 4 | invokevirtual java/lang/Class.isInterface ()Z | ifne done | iload_3 | bipush 73 | if_icmpeq wrong \n"
	"aload 4 \n" WORD(2) "aload_0 | invokestatic @Certifier.load (" STRING CLASS ")" CLASS "\n"
	"invokevirtual java/lang/Class.isAssignableFrom (" CLASS ")Z | ifne done \n"
	"wrong: | new java/lang/VerifyError | dup | aload_0 | invokevirtual java/lang/Class.getName ()" STRING " | ldc_w \" was certified for another \" \n"
	"invokevirtual java/lang/String.concat (" STRING ")" STRING "\n" WORD(1) "invokevirtual java/lang/String.concat (" STRING ")" STRING "\n"
	"invokespecial java/lang/VerifyError.<init> (" STRING ")V | athrow \n"
	"above: | aload_0 \n" WORD(1) "invokestatic @Certifier.above (" CLASS STRING ")" CLASS " | ifnull wrong | return \n"
	/* a member of a superclass, perhaps protected: then the receiver must be of the class */
	"protected: | aload_0 \n" WORD(1) "invokestatic @Certifier.above (" CLASS STRING ")" CLASS " | astore 4 | aload 4 | ifnull done \n"
	"aload_0 \n" WORD(2) "aload_0 | invokestatic @Certifier.load (" STRING CLASS ")" CLASS "\n"
	"invokevirtual java/lang/Class.isAssignableFrom (" CLASS ")Z | ifne done \n"
	"up: | aload 4 | ifnull done | aload 4 | aload_1 | iload_2 | invokestatic @Certifier.access (" PARAMETERS ")I | istore_3 | iload_3 | ifge found \n"
	"aload 4 | invokevirtual java/lang/Class.getSuperclass ()" CLASS " | astore 4 | goto up \n"
	"found: | iload_3 | iconst_4 | iand | ifeq done | aload 4 | aload_0 | invokestatic @Certifier.neighbours (" CLASS CLASS ")Z | ifeq wrong \n"
	"done: | return | end \n"

	/* the superclass of a name, or null */
	"method 10 above (" CLASS STRING ")" CLASS " 3 2 \n"
	"aload_1 | bipush 47 | bipush 46 | invokevirtual java/lang/String.replace (CC)" STRING " | astore_1 \n"
	"next: | aload_0 | invokevirtual java/lang/Class.getSuperclass ()" CLASS " | astore_0 | aload_0 | ifnull done \n"
	"aload_0 | invokevirtual java/lang/Class.getName ()" STRING " | aload_1 | invokevirtual java/lang/String.equals (" OBJECT ")Z | ifeq next \n"
	"done: | aload_0 | areturn | end \n"

	/* the class of a name, as another sees it; it is not initialized */
	"method 10 load (" STRING CLASS ")" CLASS " 4 2 \n"
	"from: | aload_0 | bipush 47 | bipush 46 | invokevirtual java/lang/String.replace (CC)" STRING " | iconst_0 | aload_1 \n"
	"invokevirtual java/lang/Class.getClassLoader ()Ljava/lang/ClassLoader; \n"
	"invokestatic java/lang/Class.forName (" STRING "ZLjava/lang/ClassLoader;)" CLASS " | areturn \n"
	"missing: | pop | new java/lang/NoClassDefFoundError | dup | aload_0 | invokespecial java/lang/NoClassDefFoundError.<init> (" STRING ")V | athrow \n"
	"catch from missing missing java/lang/ClassNotFoundException \n end \n"

	/* the flags of the member that a class declares; -1: it does not. Locals: the members, which, one of them */
	"method 10 access (" PARAMETERS ")I 4 6 \n"
	"from: | iconst_0 | istore 4 | aload_1 | iload_2 | aaload | ldc_w P | invokevirtual java/lang/String.equals (" OBJECT ")Z | ifeq fields \n"
	"aload_0 | invokevirtual java/lang/Class.getDeclaredMethods ()[Ljava/lang/reflect/Method; | astore_3 \n"
	"method: | iload 4 | aload_3 | arraylength | if_icmpge none | aload_3 | iload 4 | aaload | astore 5 | iinc 4 1 \n"
	"aload 5 | invokevirtual java/lang/reflect/Method.getName ()" STRING "\n" WORD(3) "invokevirtual java/lang/String.equals (" OBJECT ")Z | ifeq method \n"
	"aload 5 | invokevirtual java/lang/reflect/Method.getReturnType ()" CLASS " | aload 5 | invokevirtual java/lang/reflect/Method.getParameterTypes ()[" CLASS "\n"
	"invokestatic java/lang/invoke/MethodType.methodType (" CLASS "[" CLASS ")Ljava/lang/invoke/MethodType; \n"
	"invokevirtual java/lang/invoke/MethodType.toMethodDescriptorString ()" STRING "\n" WORD(4)
	"invokevirtual java/lang/String.equals (" OBJECT ")Z | ifeq method | aload 5 | invokevirtual java/lang/reflect/Method.getModifiers ()I | ireturn \n"
	"fields: | aload_0 | invokevirtual java/lang/Class.getDeclaredFields ()[Ljava/lang/reflect/Field; | astore_3 \n"
	"field: | iload 4 | aload_3 | arraylength | if_icmpge none | aload_3 | iload 4 | aaload | astore 5 | iinc 4 1 \n"
	"aload 5 | invokevirtual java/lang/reflect/Field.getName ()" STRING "\n" WORD(3) "invokevirtual java/lang/String.equals (" OBJECT ")Z | ifeq field \n"
	"aload 5 | invokevirtual java/lang/reflect/Field.getModifiers ()I | ireturn \n"
	"none: | iconst_m1 | ireturn \n"
	/* a class that one of its members names is missing: that is no fault of who is certified */
	"missing: | pop | iconst_0 | ireturn | catch from missing missing java/lang/NoClassDefFoundError \n end \n"

	"method 10 neighbours (" CLASS CLASS ")Z 4 2 \n"
	"aload_0 | invokevirtual java/lang/Class.getClassLoader ()Ljava/lang/ClassLoader; | aload_1 \n"
	"invokevirtual java/lang/Class.getClassLoader ()Ljava/lang/ClassLoader; | if_acmpne no \n"
	"aload_0 | invokestatic @Certifier.home (" CLASS ")" STRING " | aload_1 | invokestatic @Certifier.home (" CLASS ")" STRING "\n"
	"invokevirtual java/lang/String.equals (" OBJECT ")Z | ireturn \n"
	"no: | iconst_0 | ireturn | end \n"
	/* the package of a class, with a dot behind it */
	"method 10 home (" CLASS ")" STRING " 4 1 \n"
	"aload_0 | invokevirtual java/lang/Class.getName ()" STRING " | dup | iconst_0 | swap | bipush 46 \n"
	"invokevirtual java/lang/String.lastIndexOf (I)I | iconst_1 | iadd | invokevirtual java/lang/String.substring (II)" STRING " | areturn | end \n";

static const char guard[] =
	"method 9 refuse (" STRING ")V 4 1 \n"
	"new java/lang/SecurityException | dup | aload_0 | ldc_w \" is refused by the policy of this site\" \n"
	"invokevirtual java/lang/String.concat (" STRING ")" STRING "\n"
	"invokespecial java/lang/SecurityException.<init> (" STRING ")V | athrow | end \n"
	"method 9 tell (" STRING ")V 2 1 \n"
	"getstatic java/lang/System.err Ljava/io/PrintStream; | aload_0 \n"
	"invokevirtual java/io/PrintStream.println (" STRING ")V | return | end \n";
/* clang-format on */

static const struct {
	const char *name, *above, *members;
} classes[] = {
	[REWRITE_RUNTIME_METER] = { "Meter", "java/lang/Object", meter },
	[REWRITE_RUNTIME_EXHAUSTED] = { "Exhausted", "java/lang/Error", exhausted },
	[REWRITE_RUNTIME_CERTIFIER] = { "Certifier", "java/lang/Object", certifier },
	[REWRITE_RUNTIME_GUARD] = { "Guard", "java/lang/Object", guard },
};

const char *rewrite_runtime_name(enum rewrite_runtime which)
{
	return classes[which].name;
}

int rewrite_seed(const char *name, const char *above, uint16_t access, struct keel_arena *arena,
		 struct keel_buffer *out)
{
	struct classfile_pool pool;
	uint16_t this, super;
	int ret = classfile_pool_init(&pool, arena, NULL);

	if (ret)
		return ret;
	this = classfile_pool_named(&pool, CLASSFILE_CLASS, name);
	super = classfile_pool_named(&pool, CLASSFILE_CLASS, above);
	keel_buffer_be32(out, CLASSFILE_MAGIC);
	keel_buffer_be32(out, VERSION);
	ret = classfile_pool_write(&pool, out);
	keel_buffer_be16(out, access | CLASSFILE_PUBLIC | CLASSFILE_SUPER | CLASSFILE_SYNTHETIC);
	keel_buffer_be16(out, this);
	keel_buffer_be16(out, super);
	keel_buffer_be64(out, 0); /* no interfaces, fields, methods, attributes */
	classfile_pool_free(&pool);
	return ret ?: out->failed;
}

/* members: texts for rewrite_assemble, up to a NULL */
static enum rewrite_reason class_emit(const char *package, const char *simple_name, const char *above,
				      const char *const *members, const struct rewrite_limits *limits,
				      struct keel_arena *arena, struct keel_buffer *out)
{
	const int64_t values[] = { limits->work, limits->octets, limits->threads, limits->resources };
	enum rewrite_reason reason = REWRITE_REASON_MEMORY;
	char name[REWRITE_PACKAGE_MAX + REWRITE_DOMAIN_MAX + 16];
	struct keel_buffer begun;
	struct classfile c;
	struct rewrite r;

	if (strlen(package) > REWRITE_PACKAGE_MAX)
		return REWRITE_REASON_TEXT;
	snprintf(name, sizeof(name), "%s%s", package, simple_name);
	keel_buffer_init(&begun, 0);
	if (!rewrite_seed(name, above, CLASSFILE_FINAL, arena, &begun) &&
	    !classfile_parse(begun.data, begun.len, arena, &c, NULL) && !rewrite_init(&r, arena, &c)) {
		for (reason = REWRITE_REASON_NONE; *members && !reason; members++)
			reason = rewrite_reason_of(rewrite_assemble(&r, package, values, *members));
		if (!reason)
			reason = rewrite_emit(&r, out, NULL);
		rewrite_free(&r);
	}
	keel_buffer_free(&begun);
	return reason;
}

enum rewrite_reason rewrite_runtime_emit(enum rewrite_runtime which, const char *package,
					 const struct rewrite_limits *limits, struct keel_arena *arena,
					 struct keel_buffer *out)
{
	const bool only_work = limits->octets == REWRITE_UNLIMITED && limits->threads == REWRITE_UNLIMITED &&
			       limits->resources == REWRITE_UNLIMITED;
	const char *tick = only_work ? tick_alone : tick_shared;
	const char *const members[] = { classes[which].members, which == REWRITE_RUNTIME_METER ? tick : NULL, NULL };

	return class_emit(package, classes[which].name, classes[which].above, members, limits, arena, out);
}

enum rewrite_reason rewrite_runtime_emit_domain(const char *package, const char *domain,
						const struct rewrite_limits *limits, struct keel_arena *arena,
						struct keel_buffer *out)
{
	enum rewrite_reason reason = REWRITE_REASON_MEMORY;
	char name[REWRITE_DOMAIN_MAX + 16];
	struct keel_buffer text;

	if (strlen(domain) > REWRITE_DOMAIN_MAX)
		return REWRITE_REASON_TEXT;
	snprintf(name, sizeof(name), REWRITE_DOMAIN_METER "%s", domain);
	keel_buffer_init(&text, 0);
	for (const char *c = domain_meter; *c; c++)
		if (*c == '#')
			keel_buffer_puts(&text, domain);
		else
			keel_buffer_putc(&text, (uint8_t)*c);
	if (!text.failed && keel_buffer_text(&text))
		reason = class_emit(package, name, "java/lang/Object",
				    (const char *const[]){ keel_buffer_text(&text), NULL }, limits, arena, out);
	keel_buffer_free(&text);
	return reason;
}

bool rewrite_runtime_has(const char *package, struct classfile_text name)
{
	char ours[REWRITE_PACKAGE_MAX + 32];
	const size_t len = (size_t)snprintf(ours, sizeof(ours), "%s" REWRITE_DOMAIN_METER, package);

	if (name.len > len && !memcmp(name.data, ours, len))
		return true;
	for (unsigned i = 0; i < REWRITE_RUNTIME_N; i++) {
		const int n = snprintf(ours, sizeof(ours), "%s%s", package, rewrite_runtime_name(i));

		if (classfile_text_is(name, ours, (size_t)n))
			return true;
	}
	return false;
}
