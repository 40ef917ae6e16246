// SPDX-License-Identifier: GPL-2.0-or-later WITH Classpath-exception-2.0
package jdk.internal.misc;

import java.lang.classfile.Attributes;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassModel;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeBuilder;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.Instruction;
import java.lang.classfile.Label;
import java.lang.classfile.MethodModel;
import java.lang.classfile.attribute.CodeAttribute;
import java.lang.classfile.attribute.StackMapFrameInfo;
import java.lang.classfile.attribute.StackMapFrameInfo.UninitializedVerificationTypeInfo;
import java.lang.classfile.attribute.StackMapFrameInfo.VerificationTypeInfo;
import java.lang.classfile.attribute.StackMapTableAttribute;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.DynamicConstantPoolEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.MethodHandleEntry;
import java.lang.classfile.constantpool.MethodTypeEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.lang.classfile.instruction.ConstantInstruction.LoadConstantInstruction;
import java.lang.classfile.instruction.FieldInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.classfile.instruction.LabelTarget;
import java.lang.classfile.instruction.NewMultiArrayInstruction;
import java.lang.classfile.instruction.NewObjectInstruction;
import java.lang.classfile.instruction.NewReferenceArrayInstruction;
import java.lang.classfile.instruction.TypeCheckInstruction;
import java.lang.constant.ClassDesc;
import java.lang.constant.ConstantDescs;
import java.lang.constant.MethodTypeDesc;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Reads the classes that a class file links to, and puts a call of System.dvm$link() before the links to some. */
final class DvmLinkWriter {
	/** Computing stack maps would load classes. The inserted code has no branch, so the old frames still hold. */
	private static final ClassFile FORMAT = ClassFile.of(ClassFile.StackMapsOption.DROP_STACK_MAPS);
	private static final ClassDesc SYSTEM = ClassDesc.of("java.lang.System");
	private static final MethodTypeDesc CHECK = MethodTypeDesc.of(ConstantDescs.CD_void, ConstantDescs.CD_int);
	/** The most bytes that a check adds to a method: an index, a call, and the padding of a later switch. */
	private static final int CHECK_LENGTH = 9;

	private final ClassModel model;

	DvmLinkWriter(byte[] bytes) {
		model = FORMAT.parse(bytes);
	}

	static boolean isTooNew(byte[] bytes) {
		return bytes.length >= 8 && ((bytes[6] & 0xff) << 8 | bytes[7] & 0xff) > ClassFile.latestMajorVersion();
	}

	String className() {
		return model.thisClass().asInternalName().replace('/', '.');
	}

	/** The classes that any constant resolves, without those of the unnamed package. */
	Set<String> targets() {
		Set<String> targets = new HashSet<>();
		Set<Integer> seen = new HashSet<>();
		for (PoolEntry entry : model.constantPool())
			if (!(entry instanceof MemberRefEntry)) // its class has an entry of its own
				addTargets(entry, targets, seen);
		return targets;
	}

	Set<String> supertypes() {
		Set<String> targets = new TreeSet<>();
		if (model.superclass().isPresent())
			addClass(model.superclass().get().asInternalName(), targets);
		for (ClassEntry type : model.interfaces())
			addClass(type.asInternalName(), targets);
		return targets;
	}

	private void addClass(String name, Set<String> targets) {
		if (name.startsWith("["))
			addDescriptor(name, targets);
		else if (name.indexOf('/') >= 0 && !name.equals(model.thisClass().asInternalName()))
			targets.add(name.replace('/', '.'));
	}

	private void addDescriptor(String descriptor, Set<String> targets) {
		for (int start = descriptor.indexOf('L'); start >= 0;) {
			int end = descriptor.indexOf(';', start);
			addClass(descriptor.substring(start + 1, end), targets);
			start = descriptor.indexOf('L', end);
		}
	}

	/** A dynamic constant may be its own argument, hence the set of those seen. */
	private void addTargets(PoolEntry entry, Set<String> targets, Set<Integer> seen) {
		if (entry instanceof ClassEntry type) {
			addClass(type.asInternalName(), targets);
		} else if (entry instanceof MemberRefEntry member) {
			addClass(member.owner().asInternalName(), targets);
		} else if (entry instanceof MethodTypeEntry type) {
			addDescriptor(type.descriptor().stringValue(), targets);
		} else if (entry instanceof MethodHandleEntry handle) {
			addTargets(handle.reference(), targets, seen);
			addDescriptor(handle.reference().type().stringValue(), targets);
		} else if (entry instanceof DynamicConstantPoolEntry dynamic && seen.add(entry.index())) {
			addDescriptor(dynamic.type().stringValue(), targets);
			addTargets(dynamic.bootstrap().bootstrapMethod(), targets, seen);
			for (PoolEntry argument : dynamic.bootstrap().arguments())
				addTargets(argument, targets, seen);
		}
	}

	/** Returns null if the element resolves none. */
	private static PoolEntry constantOf(CodeElement element) {
		if (element instanceof InvokeInstruction call)
			return call.method();
		if (element instanceof FieldInstruction access)
			return access.field();
		if (element instanceof InvokeDynamicInstruction call)
			return call.invokedynamic();
		if (element instanceof LoadConstantInstruction load)
			return load.constantEntry();
		if (element instanceof NewObjectInstruction creation)
			return creation.className();
		if (element instanceof NewReferenceArrayInstruction creation)
			return creation.componentType();
		if (element instanceof NewMultiArrayInstruction creation)
			return creation.arrayType();
		return element instanceof TypeCheckInstruction test ? test.type() : null;
	}

	private Set<String> checkedTargets(CodeElement element, Map<String, Integer> links) {
		PoolEntry constant = constantOf(element);
		if (constant == null)
			return Set.of();
		Set<String> targets = new TreeSet<>();
		addTargets(constant, targets, new HashSet<>());
		targets.retainAll(links.keySet());
		return targets;
	}

	private boolean needsChecks(MethodModel method, Map<String, Integer> links) {
		if (method.code().isEmpty())
			return false;
		for (CodeElement element : method.code().get())
			if (!checkedTargets(element, links).isEmpty())
				return true;
		return false;
	}

	private static List<VerificationTypeInfo> relabel(List<VerificationTypeInfo> types, Map<Label, Label> moved) {
		List<VerificationTypeInfo> result = new ArrayList<>();
		for (VerificationTypeInfo type : types) {
			Label label = type instanceof UninitializedVerificationTypeInfo object ? moved.get(object.newTarget()) : null;
			result.add(label == null ? type : UninitializedVerificationTypeInfo.of(label));
		}
		return result;
	}

	private static void writeChecks(CodeBuilder builder, Set<String> targets, Map<String, Integer> links) {
		for (String name : targets)
			builder.loadConstant(links.get(name).intValue()).invokestatic(SYSTEM, "dvm$link", CHECK);
	}

	/** Checks all over a long method, such as a JSP's, could exceed the range of a jump or the length of a method. */
	private void writeMethod(CodeBuilder builder, CodeModel code, Map<String, Integer> links) {
		Set<String> all = new TreeSet<>();
		int length = ((CodeAttribute) code).codeLength();
		for (CodeElement element : code) {
			Set<String> targets = checkedTargets(element, links);
			all.addAll(targets);
			length += CHECK_LENGTH * targets.size();
		}
		boolean checksAtStart = length > Short.MAX_VALUE;
		if (checksAtStart)
			writeChecks(builder, all, links);
		writeCode(builder, code, checksAtStart ? Map.of() : links);
	}

	private void writeCode(CodeBuilder builder, CodeModel code, Map<String, Integer> links) {
		// A stack map names a new object by the label of its instruction. The old label stays before the check.
		Map<Label, Label> moved = new HashMap<>();
		Label label = null;
		for (CodeElement element : code) {
			writeChecks(builder, checkedTargets(element, links), links);
			if (element instanceof NewObjectInstruction && label != null)
				moved.put(label, builder.newBoundLabel());
			if (element instanceof LabelTarget target)
				label = target.label();
			else if (element instanceof Instruction)
				label = null;
			builder.with(element);
		}
		StackMapTableAttribute table = code.findAttribute(Attributes.stackMapTable()).orElse(null);
		if (table == null)
			return;
		List<StackMapFrameInfo> frames = new ArrayList<>();
		for (StackMapFrameInfo frame : table.entries())
			frames.add(StackMapFrameInfo.of(frame.target(), relabel(frame.locals(), moved), relabel(frame.stack(), moved)));
		builder.with(StackMapTableAttribute.of(frames));
	}

	/** Takes the argument of System.dvm$link() for each class to check. It runs after the boot, so lambdas work. */
	byte[] write(Map<String, Integer> links) {
		return FORMAT.transformClass(model, ClassTransform.transformingMethods(method -> needsChecks(method, links),
			(builder, element) -> {
				if (element instanceof CodeModel code)
					builder.withCode(codeBuilder -> writeMethod(codeBuilder, code, links));
				else
					builder.with(element);
			}));
	}
}
