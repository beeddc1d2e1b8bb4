using System.Collections.Immutable;
using System.Reflection.Emit;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;

namespace Weir.Node.Tests.Tidiness;

/// <summary>One type of an assembly uses another: in a signature, a base, an attribute or a method's body.</summary>
/// <param name="From">Full name of the outermost type.</param>
/// <param name="To">Full name of the outermost type.</param>
internal readonly record struct TypeReference(string From, string To);

/// <summary>Reads from an assembly's metadata and code which types of Weir its own types use.</summary>
/// <remarks>What the compiler leaves no trace of does not count: constants and <c>nameof</c>.</remarks>
internal sealed class TypeReferences : ISignatureTypeProvider<int, object?>
{
    private static readonly Dictionary<short, OperandType> Operands = typeof(OpCodes).GetFields()
        .Select(field => (OpCode)field.GetValue(null)!).ToDictionary(code => code.Value, code => code.OperandType);

    private readonly HashSet<TypeReference> _found = [];
    private readonly MetadataReader _metadata;
    private readonly PEReader _file;
    private string _from = "";

    private TypeReferences(PEReader file)
    {
        _file = file;
        _metadata = file.GetMetadataReader();
    }

    public static IReadOnlyCollection<TypeReference> Read(string assemblyPath)
    {
        using var file = new PEReader(File.OpenRead(assemblyPath));
        var references = new TypeReferences(file);
        foreach (var handle in references._metadata.TypeDefinitions) references.ReadType(handle);
        return references._found;
    }

    private void ReadType(TypeDefinitionHandle handle)
    {
        var type = _metadata.GetTypeDefinition(handle);
        _from = NameOf(handle);
        Follow(type.BaseType);
        foreach (var one in type.GetInterfaceImplementations())
            Follow(_metadata.GetInterfaceImplementation(one).Interface);
        foreach (var one in type.GetGenericParameters())
        foreach (var constraint in _metadata.GetGenericParameter(one).GetConstraints())
            Follow(_metadata.GetGenericParameterConstraint(constraint).Type);
        foreach (var one in type.GetFields()) _metadata.GetFieldDefinition(one).DecodeSignature(this, null);
        foreach (var one in type.GetMethods()) ReadMethod(_metadata.GetMethodDefinition(one));
        foreach (var one in type.GetCustomAttributes()) Follow(_metadata.GetCustomAttribute(one).Constructor);
    }

    private void ReadMethod(MethodDefinition method)
    {
        method.DecodeSignature(this, null);
        if (method.RelativeVirtualAddress == 0) return;
        var body = _file.GetMethodBody(method.RelativeVirtualAddress);
        if (!body.LocalSignature.IsNil)
            _metadata.GetStandaloneSignature(body.LocalSignature).DecodeLocalSignature(this, null);
        foreach (var region in body.ExceptionRegions) Follow(region.CatchType);
        var code = body.GetILReader();
        while (code.RemainingBytes > 0) ReadInstruction(ref code);
    }

    private void ReadInstruction(ref BlobReader code)
    {
        short value = code.ReadByte();
        if (value == 0xfe) value = (short)(0xfe00 | code.ReadByte());
        switch (Operands[value])
        {
            case OperandType.InlineField or OperandType.InlineMethod or OperandType.InlineTok or OperandType.InlineType:
                Follow(MetadataTokens.EntityHandle(code.ReadInt32()));
                break;
            case OperandType.InlineSwitch:
                var branches = code.ReadInt32();
                code.Offset += 4 * branches;
                break;
            case OperandType.InlineNone:
                break;
            case OperandType.ShortInlineBrTarget or OperandType.ShortInlineI or OperandType.ShortInlineVar:
                code.Offset += 1;
                break;
            case OperandType.InlineVar:
                code.Offset += 2;
                break;
            case OperandType.InlineI8 or OperandType.InlineR:
                code.Offset += 8;
                break;
            default:
                code.Offset += 4;
                break;
        }
    }

    private void Follow(EntityHandle handle)
    {
        if (handle.IsNil) return;
        switch (handle.Kind)
        {
            case HandleKind.TypeDefinition:
                Add((TypeDefinitionHandle)handle);
                break;
            case HandleKind.TypeReference:
                Add((TypeReferenceHandle)handle);
                break;
            case HandleKind.TypeSpecification:
                _metadata.GetTypeSpecification((TypeSpecificationHandle)handle).DecodeSignature(this, null);
                break;
            case HandleKind.FieldDefinition:
                Add(_metadata.GetFieldDefinition((FieldDefinitionHandle)handle).GetDeclaringType());
                break;
            case HandleKind.MethodDefinition:
                Add(_metadata.GetMethodDefinition((MethodDefinitionHandle)handle).GetDeclaringType());
                break;
            case HandleKind.MemberReference:
                Follow(_metadata.GetMemberReference((MemberReferenceHandle)handle).Parent);
                break;
            case HandleKind.MethodSpecification:
                var generic = _metadata.GetMethodSpecification((MethodSpecificationHandle)handle);
                generic.DecodeSignature(this, null);
                Follow(generic.Method);
                break;
        }
    }

    private void Add(TypeDefinitionHandle handle)
    {
        var to = NameOf(handle);
        if (to != _from) _found.Add(new TypeReference(_from, to));
    }

    private void Add(TypeReferenceHandle handle)
    {
        var type = _metadata.GetTypeReference(handle);
        while (type.ResolutionScope.Kind == HandleKind.TypeReference)
            type = _metadata.GetTypeReference((TypeReferenceHandle)type.ResolutionScope);
        var to = $"{_metadata.GetString(type.Namespace)}.{_metadata.GetString(type.Name)}";
        if (to.StartsWith("Weir.", StringComparison.Ordinal)) _found.Add(new TypeReference(_from, to));
    }

    private string NameOf(TypeDefinitionHandle handle)
    {
        var type = _metadata.GetTypeDefinition(handle);
        while (!type.GetDeclaringType().IsNil) type = _metadata.GetTypeDefinition(type.GetDeclaringType());
        return $"{_metadata.GetString(type.Namespace)}.{_metadata.GetString(type.Name)}";
    }

    public int GetTypeFromDefinition(MetadataReader reader, TypeDefinitionHandle handle, byte rawTypeKind)
    {
        Add(handle);
        return 0;
    }

    public int GetTypeFromReference(MetadataReader reader, TypeReferenceHandle handle, byte rawTypeKind)
    {
        Add(handle);
        return 0;
    }

    public int GetTypeFromSpecification(
        MetadataReader reader, object? genericContext, TypeSpecificationHandle handle, byte rawTypeKind) =>
        reader.GetTypeSpecification(handle).DecodeSignature(this, genericContext);

    // The rest of a signature adds nothing: its parts have been visited already.
    public int GetPrimitiveType(PrimitiveTypeCode typeCode) => 0;
    public int GetSZArrayType(int elementType) => 0;
    public int GetArrayType(int elementType, ArrayShape shape) => 0;
    public int GetByReferenceType(int elementType) => 0;
    public int GetPointerType(int elementType) => 0;
    public int GetPinnedType(int elementType) => 0;
    public int GetFunctionPointerType(MethodSignature<int> signature) => 0;
    public int GetGenericInstantiation(int genericType, ImmutableArray<int> typeArguments) => 0;
    public int GetGenericMethodParameter(object? genericContext, int index) => 0;
    public int GetGenericTypeParameter(object? genericContext, int index) => 0;
    public int GetModifiedType(int modifier, int unmodifiedType, bool isRequired) => 0;
}
