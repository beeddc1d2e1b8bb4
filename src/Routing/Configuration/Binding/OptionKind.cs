namespace Weir.Routing.Configuration.Binding;

/// <summary>The kind of content of an option or block, which decides how much of it is shown in output. Later kinds
/// show less.</summary>
internal enum OptionKind : byte
{
    /// <summary>A block that takes no secret, URL or header, such as a stage, or anything in such a block.</summary>
    Open,

    /// <summary>A value without credentials. The keys of a map are the user's own, such as label names.</summary>
    Plain,

    /// <summary>A block with at least one option that is not plain.</summary>
    Block,

    Url,

    /// <summary>A map of query parameters.</summary>
    Parameters,

    /// <summary>A map of HTTP headers.</summary>
    Headers,

    /// <summary>A YAML document in a string.</summary>
    Yaml,

    /// <summary>An Alloy module in a string.</summary>
    Alloy,

    /// <summary>A name that the schema does not contain.</summary>
    Unknown,

    /// <summary>The values of one header, or the files that contain them.</summary>
    Header,

    Secret,
}

/// <summary>Sets the kind of an option whose type and name suggest another kind.</summary>
[AttributeUsage(AttributeTargets.Property)]
internal sealed class ShownAsAttribute(OptionKind kind) : Attribute
{
    public OptionKind Kind => kind;
}
