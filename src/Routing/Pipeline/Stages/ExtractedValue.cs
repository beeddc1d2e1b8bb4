namespace Weir.Routing.Pipeline.Stages;

/// <summary>The type of an extracted value of one entry.</summary>
public enum ExtractedKind : byte
{
    /// <summary>No stage has set the value. It falls back to the label of that name that the entry arrived with, if
    /// there is one.</summary>
    Unset,

    /// <summary>The name is not among the extracted values.</summary>
    Absent,

    /// <summary>The name exists without a value, for a JSON null or a path that was not found. It has no
    /// text.</summary>
    Nil,

    /// <summary>Text, or the JSON text of an object or array.</summary>
    String,

    /// <summary>A number; its text is the shortest decimal without an exponent.</summary>
    Number,

    /// <summary>A boolean, whose text is <c>true</c> or <c>false</c>.</summary>
    Bool,
}

/// <summary>An extracted value: its kind, and the position of its text in the batch's arena.</summary>
public readonly record struct ExtractedValue(ExtractedKind Kind, int Start = 0, int Length = 0)
{
    public static readonly ExtractedValue Nil = new(ExtractedKind.Nil);

    public static readonly ExtractedValue Absent = new(ExtractedKind.Absent);

    /// <summary>Whether the value has a text.</summary>
    public bool HasText => Kind >= ExtractedKind.String;

    /// <summary>Whether the name is among the extracted values, with or without a value.</summary>
    public bool Exists => Kind >= ExtractedKind.Nil;

    public static ExtractedValue Text(int start, int length) => new(ExtractedKind.String, start, length);
}
