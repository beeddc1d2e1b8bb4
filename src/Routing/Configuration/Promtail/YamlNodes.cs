using Weir.Routing.Configuration.Diagnostics;
using Weir.Routing.Configuration.Library;
using Weir.Routing.Configuration.Values;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>A value of a YAML document, with its place in the file as the operator wrote it.</summary>
/// <param name="Place">The value's location. For an alias, this is the location of the anchored value.</param>
internal abstract record YamlNode(SourcePlace Place);

/// <summary>A scalar, kept as text. The field that contains it determines its type.</summary>
/// <param name="Text">The text, without quotes and with escapes decoded.</param>
/// <param name="IsPlain">Whether the scalar is unquoted, so that <c>null</c> or an empty text means no value.</param>
internal sealed record YamlScalar(SourcePlace Place, string Text, bool IsPlain) : YamlNode(Place)
{
    public YamlGap Gap { get; init; }

    public bool IsNull => IsPlain && Text is "" or "~" or "null" or "Null" or "NULL";
}

internal sealed record YamlList(SourcePlace Place, IReadOnlyList<YamlNode> Items) : YamlNode(Place);

internal sealed record YamlMap(SourcePlace Place, IReadOnlyList<YamlEntry> Entries) : YamlNode(Place);

internal sealed record YamlEntry(YamlScalar Key, YamlNode Value);
