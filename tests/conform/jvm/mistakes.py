# SPDX-License-Identifier: GPL-2.0-or-later
"""Instructions with several wrong operands, and the one mistake that counts. The type checker takes operands off the stack, the last one first; the
inference verifier asks what kinds they are of, then looks at the object, and then at what it is given, the first one first."""
import itertools

from osnc.java.assembler import PUBLIC, STATIC, Class

VERIFY, MISSED = "java/lang/VerifyError", "java/lang/NoClassDefFoundError"
ME, TEXT, OTHER = "p/Mistakes", "java/lang/String", "java/lang/Integer"
# what an operand is: the instruction that loads it, the class that is wanted, and the error
OPERANDS = {"fits": ("aload_0", TEXT, None), "is another": ("aload_1", TEXT, VERIFY), "is missing": ("aload_1", "q/Missing", MISSED),
	    "is an int": ("iload_2", TEXT, VERIFY)}


def program(version, lines):
	made = Class(ME, version=version)
	made.method("f", f"(L{TEXT};L{OTHER};I)V", [*lines, "return"], PUBLIC | STATIC, 5, 3, [] if version > 49 else None)
	return made.bytes()


def first(version, kinds):
	"""The error that counts"""
	if version > 49:
		kinds = kinds[::-1]
	elif "is an int" in kinds:
		return VERIFY
	return next((OPERANDS[kind][2] for kind in kinds if OPERANDS[kind][2]), None)


def instructions(kinds):
	"""yields (name, line, kinds of its operands): the same operands for each instruction that takes as many"""
	wanted = [OPERANDS[kind][1] for kind in kinds]
	if len(kinds) == 3:
		yield "method", f"invokevirtual {wanted[0]} g (L{wanted[1]};L{wanted[2]};)V"
		yield "interface", f"invokeinterface {wanted[0]} g (L{wanted[1]};L{wanted[2]};)V"
	else:
		yield "static", f"invokestatic {ME} g (L{wanted[0]};L{wanted[1]};)V"
		yield "field", f"putfield {wanted[0]} g L{wanted[1]};"


def constructors(version, kind):
	"""One of the wrong class, on a new object"""
	load, wanted, error = OPERANDS[kind]
	late = version > 49 or kind == "is an int"
	yield "constructor", ["new java/lang/Object", "dup", load, f"invokespecial {TEXT} <init> (L{wanted};)V", "pop"], error if late and error else VERIFY


def programs():
	"""yields (note, class, phase, error)"""
	for version in (49, 61):
		for kinds in itertools.chain(itertools.product(OPERANDS, repeat=2), itertools.product(OPERANDS, repeat=3)):
			loads, error = [OPERANDS[kind][0] for kind in kinds], first(version, kinds)
			for name, line in instructions(kinds):
				if name == "interface" and kinds[0] == "is another":
					continue  # String is taken for an interface, which anything fits
				yield f"{ME} {name} in {version}: {', '.join(kinds)}", program(version, [*loads, line]), *(("link", error) if error else ("ok", ""))
		for kind in OPERANDS:
			for name, lines, error in constructors(version, kind):
				yield f"{ME} {name} in {version}: {kind}", program(version, lines), "link", error
