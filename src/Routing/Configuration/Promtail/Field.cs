namespace Weir.Routing.Configuration.Promtail;

/// <summary>The type of a field in a Promtail file.</summary>
internal enum FieldKind : byte
{
    Text,

    /// <summary>One of a fixed set of words. It is read in any case, and written in lower case.</summary>
    Word,

    /// <summary>A regular expression in Go's syntax.</summary>
    Regex,
    Flag,
    Integer,
    Number,

    /// <summary>A duration in Go's syntax.</summary>
    Duration,

    /// <summary>A duration in Prometheus' syntax, which also has days, weeks and years.</summary>
    LongDuration,

    /// <summary>A number of bytes, with or without a unit.</summary>
    Size,

    /// <summary>Like <see cref="Size"/>, but written as a plain number of bytes.</summary>
    ByteCount,

    /// <summary>A list of strings. A single string counts as a list of one.</summary>
    Texts,

    /// <summary>A list of strings that becomes one comma-separated string.</summary>
    JoinedTexts,
    Numbers,
    TextMap,

    /// <summary>A map of label names to texts.</summary>
    Labels,

    /// <summary>A map of names to a text or a list of texts.</summary>
    TextListMap,

    /// <summary>Like <see cref="TextListMap"/>, but a header may also have <c>values</c>, <c>secrets</c> and
    /// <c>files</c>.</summary>
    Headers,

    /// <summary>A map that becomes a block.</summary>
    Block,

    /// <summary>A list of maps, each of which becomes a block.</summary>
    Blocks,

    /// <summary>A map whose fields go directly into the enclosing block.</summary>
    Inline,

    /// <summary>A field that is accepted with any value, and that <c>Section.Copy</c> skips without a warning. Either
    /// it is not needed, or other code converts it.</summary>
    Needless,

    /// <summary>A field that has no equivalent but matters little, and so only gets a warning.</summary>
    Missed,
}

/// <summary>One field of a section of Promtail's file, and what it becomes.</summary>
/// <param name="Name">The field's name in the Promtail file.</param>
/// <param name="Target">Name of the attribute or block that it becomes, when it differs.</param>
internal sealed record Field(string Name, FieldKind Kind, string? Target = null)
{
    /// <summary>Name of the attribute or block.</summary>
    public string Attribute => Target ?? Name;

    /// <summary>The Alloy attribute's default, in Promtail's spelling. A field with this value is omitted.</summary>
    public string? Default { get; init; }

    /// <summary>Promtail's default, if it differs from the attribute's. It is written when the field is absent. For a
    /// list, "" stands for the empty list.</summary>
    public string? Otherwise { get; init; }

    /// <summary>Describes the effect of <see cref="Otherwise"/> for a warning, if that effect is unlikely to be
    /// intended.</summary>
    public string? IfMissing { get; init; }

    /// <summary>Whether Promtail replaces an invalid value with the default.</summary>
    public bool FallsBack { get; init; }

    public bool IsRequired { get; init; }

    /// <summary>For a block, whether it is treated as present and empty when it is missing.</summary>
    public bool IsImplied { get; init; }

    /// <summary>The nested fields of a block or inline map.</summary>
    public IReadOnlyList<Field> Fields { get; init; } = [];

    /// <summary>The allowed values of a <see cref="FieldKind.Word"/> field.</summary>
    public IReadOnlyList<string> Words { get; init; } = [];

    /// <summary>For a field without an equivalent, the hint that tells the operator the consequence.</summary>
    public string? Hint { get; init; }
}
