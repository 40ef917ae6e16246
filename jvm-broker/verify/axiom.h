/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The one list of axioms: what must hold of a class, each with its clause of the JVMS (Java SE 17). A phase says when HotSpot 17 finds out:
 * when the class is defined or when it is linked; the error is what it throws then.
 */
#ifndef JVM_BROKER_VERIFY_AXIOM_H
#define JVM_BROKER_VERIFY_AXIOM_H

/* clang-format off */
/* NAME, the throwable's class (java/lang/) */
#define VERIFY_ERRORS(X) \
	X(VERIFY,      "VerifyError") \
	X(FORMAT,      "ClassFormatError") \
	X(VERSION,     "UnsupportedClassVersionError") \
	X(NO_CLASS,    "NoClassDefFoundError") \
	X(CHANGE,      "IncompatibleClassChangeError")

/* What is looked at when a class is defined.  As below. */
#define VERIFY_AXIOMS_FORMAT(X) \
	X(VERSION_MAJOR,        VERSION, "4.1",      "the Java release must support the class file version (Java 17: 45.0 to 61.0)") \
	/* constants */ \
	X(CONSTANT_UTF8,        FORMAT, "4.4.7",     "a Utf8 constant must be modified UTF-8, in its shortest form from version 48 on") \
	X(CONSTANT_VERSION,     FORMAT, "4.4",       "a constant's tag must be valid in the class file version") \
	X(CONSTANT_MODULE,      FORMAT, "4.4",       "Module and Package constants must appear only in a module-info") \
	X(CONSTANT_INDEX,       FORMAT, "4.4",       "a constant must refer to constants of the right kinds") \
	X(CONSTANT_CLASS,       FORMAT, "4.4.1",     "a Class constant must name a class or an array") \
	X(CONSTANT_NAME,        FORMAT, "4.4.6",     "a NameAndType must have a valid field or method name") \
	X(CONSTANT_DESCRIPTOR,  FORMAT, "4.4.6",     "a NameAndType must have a valid descriptor") \
	X(CONSTANT_MEMBER,      FORMAT, "4.4.2",     "a field reference must have a field descriptor, and a method reference a method descriptor") \
	X(CONSTANT_INIT,        FORMAT, "4.4.2",     "a Methodref whose name begins with < must name <init> and return void") \
	X(CONSTANT_HANDLE,      FORMAT, "4.4.8",     "a MethodHandle's kind must be 1 to 9 and match its reference") \
	X(CONSTANT_HANDLE_NAME, FORMAT, "4.4.8",     "newInvokeSpecial must refer to <init>, and other kinds must not") \
	X(CONSTANT_TYPE,        FORMAT, "4.4.9",     "a MethodType must have a method descriptor") \
	/* the class */ \
	X(CLASS_MODULE,         NO_CLASS, "4.1",     "a module-info must not be loaded as a class") \
	X(CLASS_FLAGS,          FORMAT, "4.1",       "the access flags of a class must not conflict") \
	X(CLASS_THIS,           FORMAT, "4.1",       "this_class must be a Class constant and not an array") \
	X(CLASS_SUPER,          FORMAT, "4.1",       "super_class must be a non-array Class, and Object for an interface; only Object has none") \
	X(CLASS_INTERFACE,      FORMAT, "4.1",       "a superinterface must be a non-array Class; Object must have none") \
	X(CLASS_INTERFACE_TWICE, FORMAT, "4.1",      "a superinterface must not be listed twice") \
	/* members */ \
	X(FIELD_FLAGS,          FORMAT, "4.5",       "the access flags of a field must not conflict") \
	X(FIELD_NAME,           FORMAT, "4.5",       "a field must have a valid name") \
	X(FIELD_DESCRIPTOR,     FORMAT, "4.5",       "a field must have a field descriptor") \
	X(FIELD_TWICE,          FORMAT, "4.5",       "two fields must not have the same name and descriptor") \
	X(FIELD_VALUE,          FORMAT, "4.7.2",     "a static field must have at most one ConstantValue, of the field's type") \
	X(METHOD_FLAGS,         FORMAT, "4.6",       "the access flags of a method must not conflict") \
	X(METHOD_NAME,          FORMAT, "4.6",       "a method must have a valid name") \
	X(METHOD_DESCRIPTOR,    FORMAT, "4.6",       "a method must have a method descriptor: void for <init>, ()V for <clinit> from version 51 on") \
	X(METHOD_PARAMETERS,    FORMAT, "4.3.3",     "a method must have at most 255 parameter slots") \
	X(METHOD_TWICE,         FORMAT, "4.6",       "two methods must not have the same name and descriptor") \
	X(METHOD_INITIALISER,   FORMAT, "4.6",       "<clinit> must be static from version 51 on") \
	X(METHOD_CONSTRUCTOR,   FORMAT, "4.6",       "an interface must not have a constructor") \
	X(METHOD_CODE,          FORMAT, "4.7.3",     "a method must have one Code attribute, or none if it is native or abstract") \
	X(METHOD_EXCEPTIONS,    FORMAT, "4.7.5",     "a method must have at most one Exceptions attribute, which lists Class constants") \
	X(METHOD_NAMES,         FORMAT, "4.7.24",    "a method must have at most one MethodParameters attribute, of the declared length") \
	/* code */ \
	X(CODE_SHAPE,           FORMAT, "4.7.3",     "the length of a Code attribute must match its contents") \
	X(CODE_LENGTH,          FORMAT, "4.7.3",     "the code must be 1 to 65535 bytes long") \
	X(CODE_LOCALS,          FORMAT, "4.7.3",     "max_locals must cover the parameters") \
	X(CODE_HANDLER,         FORMAT, "4.7.3",     "a protected range must not be empty, and it and its handler must lie within the code") \
	X(CODE_CATCH,           FORMAT, "4.7.3",     "catch_type must be a Class constant") \
	X(CODE_LINES,           FORMAT, "4.7.12",    "a LineNumberTable must have the declared length and offsets within the code") \
	X(CODE_VARIABLES,       FORMAT, "4.7.13",    "a local variable table must have the declared length and valid ranges, names, descriptors and slots") \
	X(CODE_VARIABLE_TWICE,  FORMAT, "4.7.13",    "a local variable must be listed once, and in LocalVariableTypeTable only if in LocalVariableTable") \
	X(CODE_FRAMES,          FORMAT, "4.7.4",     "a Code attribute must have at most one StackMapTable") \
	/* attributes */ \
	X(ATTRIBUTE_NAME,       FORMAT, "4.7",       "an attribute's name must be a Utf8 constant") \
	X(ATTRIBUTE_TWICE,      FORMAT, "4.7",       "an attribute that may appear only once must not be repeated") \
	X(ATTRIBUTE_LENGTH,     FORMAT, "4.7",       "a fixed-length attribute must have that length") \
	X(ATTRIBUTE_INDEX,      FORMAT, "4.7",       "an attribute must refer to a constant of the right kind") \
	X(INNER_FLAGS,          FORMAT, "4.7.6",     "the access flags of an inner class must not conflict") \
	X(INNER_MODULE,         NO_CLASS, "4.7.6",   "an inner class must not be a module-info") \
	X(INNER_OUTER,          FORMAT, "4.7.6",     "an outer class must not be an array or its own inner class") \
	X(INNER_TWICE,          FORMAT, "4.7.6",     "InnerClasses must not have duplicate entries") \
	X(BOOTSTRAP_SHAPE,      FORMAT, "4.7.23",    "BootstrapMethods must have the declared length and every entry that a constant refers to") \
	X(BOOTSTRAP_CONSTANT,   FORMAT, "4.7.23",    "a bootstrap method must be a MethodHandle with loadable arguments") \
	X(NEST_BOTH,            FORMAT, "4.7.28",    "a class must not have both NestHost and NestMembers") \
	X(RECORD_SHAPE,         FORMAT, "4.7.30",    "a Record attribute must have the declared length and valid names and descriptors") \
	X(PERMITTED_FINAL,      FORMAT, "4.7.31",    "a final class must not have PermittedSubclasses") \
	/* what is inherited */ \
	X(INHERIT_CLASS,        CHANGE, "5.3.5",     "the superclass must be an accessible, non-final class that permits this class") \
	X(INHERIT_INTERFACE,    CHANGE, "5.3.5",     "a superinterface must be an accessible interface that permits this class") \
	X(INHERIT_METHOD,       CHANGE, "4.10",      "a method must not override a final method")

/* The type checker: versions from 50 on.  NAME, error, clause, what must hold (manual) */
#define VERIFY_AXIOMS_CHECKER(X) \
	/* instructions and their place */ \
	X(INSTRUCTION,          VERIFY, "4.9.1",     "every opcode must be valid, and every instruction must end within the code") \
	X(SUBROUTINE,           VERIFY, "4.9.1",     "jsr, jsr_w and ret must not appear from version 51 on") \
	X(CODE_END,             VERIFY, "4.10.1.6",  "control must not fall off the end of the code") \
	X(HANDLER_START,        FORMAT, "4.7.3",     "start_pc of an exception handler must be at an instruction boundary") \
	X(HANDLER_END,          FORMAT, "4.7.3",     "end_pc of an exception handler must be at an instruction boundary or the end of the code") \
	X(HANDLER_PC,           FORMAT, "4.7.3",     "handler_pc of an exception handler must be at an instruction boundary") \
	X(HANDLER_CATCH,        VERIFY, "4.9.1",     "catch_type must be Throwable or a subclass") \
	X(VARIABLE_START,       FORMAT, "4.7.13",    "start_pc of a local variable must be at an instruction boundary") \
	X(VARIABLE_LENGTH,      FORMAT, "4.7.13",    "a local variable's range must end at an instruction boundary or the end of the code") \
	/* frames */ \
	X(FRAME_TRUNCATED,      FORMAT, "4.7.4",     "a StackMapTable must contain the declared number of frames") \
	X(FRAME_TRAILING,       FORMAT, "4.7.4",     "a StackMapTable must end with its last frame") \
	X(FRAME_RESERVED,       FORMAT, "4.7.4",     "the reserved frame types 128 to 246 must not be used") \
	X(FRAME_TYPE,           FORMAT, "4.7.4",     "a verification type must have a tag from 0 to 8") \
	X(FRAME_CLASS,          FORMAT, "4.7.4",     "an Object type must refer to a Class constant") \
	X(FRAME_NEW,            FORMAT, "4.7.4",     "an Uninitialized type must have the offset of a new instruction") \
	X(FRAME_SIZE,           FORMAT, "4.7.4",     "a frame must not exceed max_locals or max_stack, or remove more locals than exist") \
	X(FRAME_OFFSET,         VERIFY, "4.7.4",     "a stack map frame must be at an instruction boundary") \
	X(FRAME_EXPECTED,       VERIFY, "4.10.1.6",  "a stack map frame must follow every instruction that does not fall through") \
	X(FRAME_TARGET,         VERIFY, "4.10.1.6",  "every branch target and exception handler must have a stack map frame") \
	X(FRAME_FALL,           VERIFY, "4.10.1.6",  "the types after an instruction must match the stack map frame of the next") \
	X(FRAME_BRANCH,         VERIFY, "4.10.1.9",  "the types at a branch must match the stack map frame of its target") \
	X(FRAME_HANDLER,        VERIFY, "4.10.1.6",  "the types in a protected range must match the stack map frame of its handler") \
	/* operands */ \
	X(STACK_UNDERFLOW,      VERIFY, "4.10.1.4",  "the operand stack must not underflow") \
	X(STACK_OVERFLOW,       VERIFY, "4.10.1.4",  "the operand stack must not exceed max_stack") \
	X(STACK_TYPE,           VERIFY, "4.10.1.9",  "an operand must have the type that its instruction expects") \
	X(STACK_CATEGORY,       VERIFY, "4.10.1.9",  "stack instructions must not split a long or double") \
	X(LOCAL_RANGE,          VERIFY, "4.10.1.4",  "a local variable index must be below max_locals") \
	X(LOCAL_TYPE,           VERIFY, "4.10.1.9",  "a local variable must have the type that is loaded") \
	X(RETURN_VALUE,         VERIFY, "4.10.1.9",  "the return instruction must appear only in void methods") \
	X(RETURN_VOID,          VERIFY, "4.10.1.9",  "a void method must not return a value") \
	X(RETURN_TYPE,          VERIFY, "4.10.1.9",  "the returned value must match the method's return type") \
	X(RETURN_THIS,          VERIFY, "4.10.1.9",  "a constructor must call this() or super() before it returns") \
	/* constants */ \
	X(POOL_INDEX,           VERIFY, "4.9.1",     "an index must lie within the constant pool") \
	X(POOL_TAG,             VERIFY, "4.9.1",     "a constant must be of a kind that the instruction accepts") \
	X(OWNER_CLASS,          VERIFY, "4.10.1.9",  "getfield and putfield must name a field of a class, not of an array") \
	X(SWITCH_ORDER,         VERIFY, "4.9.1",     "the keys of a lookupswitch must be in ascending order") \
	X(SWITCH_PADDING,       VERIFY, "6.5",       "switch padding must be zero below version 51") \
	X(NEW_CLASS,            VERIFY, "4.9.1",     "new must not name an array type") \
	X(NEWARRAY_TYPE,        VERIFY, "4.9.1",     "newarray must have a type code from 4 to 11") \
	X(ARRAY_DIMENSIONS,     VERIFY, "4.9.1",     "an array must have at most 255 dimensions") \
	X(MULTIARRAY_CLASS,     VERIFY, "4.9.1",     "multianewarray must name an array type") \
	X(MULTIARRAY_DIMENSIONS, VERIFY, "4.9.1",    "multianewarray must create at least one dimension and no more than its type has") \
	/* calls */ \
	X(INTERFACE_COUNT,      VERIFY, "4.9.1",     "the count of invokeinterface must match its arguments") \
	X(INTERFACE_ZERO,       VERIFY, "4.9.1",     "the last byte of invokeinterface must be zero") \
	X(DYNAMIC_ZERO,         VERIFY, "4.9.1",     "the last two bytes of invokedynamic must be zero") \
	X(CALL_INTERNAL,        VERIFY, "4.9.1",     "<init> must be called only by invokespecial, and <clinit> never") \
	X(SPECIAL_SUPER,        VERIFY, "4.9.1",     "invokespecial must name this class or a superclass") \
	X(SPECIAL_INTERFACE,    VERIFY, "4.9.1",     "an interface named by invokespecial must be a direct superinterface") \
	X(INIT_OPERAND,         VERIFY, "4.10.1.9",  "a constructor must be called on an uninitialized object") \
	X(INIT_THIS,            VERIFY, "4.10.1.9",  "a constructor called on this must belong to this class or its direct superclass") \
	X(INIT_CLASS,           VERIFY, "4.10.1.9",  "a constructor called on a new object must belong to that object's class") \
	X(INIT_TRY,             VERIFY, "4.10.1.6",  "this must not be initialized in a protected range whose handler can return") \
	X(PROTECTED,            VERIFY, "4.10.1.8",  "a protected member of a superclass in another package must be accessed through this class or a subclass")

/* The inference verifier, of subroutines; the rest it has of the above.  As above. */
#define VERIFY_AXIOMS_SUBROUTINES(X) \
	X(SUBROUTINE_RECURSION, VERIFY, "4.9.2",     "a subroutine must not call itself, directly or indirectly") \
	X(SUBROUTINE_RETURNS,   VERIFY, "4.9.2",     "only one ret must return to the instruction after a jsr") \
	X(SUBROUTINE_CALLER,    VERIFY, "4.9.2",     "ret must return from an active subroutine, and to each return address only once")
/* clang-format on */

#define VERIFY_AXIOMS(X) \
	VERIFY_AXIOMS_FORMAT(X) \
	VERIFY_AXIOMS_CHECKER(X) \
	VERIFY_AXIOMS_SUBROUTINES(X)

enum verify_error_class {
#define X(name, text) VERIFY_ERROR_##name,
	VERIFY_ERRORS(X)
#undef X
		VERIFY_ERRORS_N
};

enum verify_axiom {
#define X(name, error, clause, text) VERIFY_AXIOM_##name,
	VERIFY_AXIOMS(X)
#undef X
		VERIFY_AXIOMS_N
};

/* Of a row; NULL for a number that is none. "STACK_TYPE" */
const char *verify_axiom_name(enum verify_axiom axiom);
const char *verify_axiom_clause(enum verify_axiom axiom);
const char *verify_axiom_text(enum verify_axiom axiom);
/* "java/lang/VerifyError" */
const char *verify_axiom_error(enum verify_axiom axiom);

#endif
