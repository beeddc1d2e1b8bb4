using System.Text;

namespace Weir.Routing.Configuration.Promtail;

/// <summary>Renders a Promtail file for display, without comments and with its secrets masked.</summary>
internal static class MaskedFile
{
    private const string Mask = "<secret>";

    /// <param name="root">The file as it was written, without variable expansion.</param>
    public static string Compose(YamlNode root)
    {
        var text = new StringBuilder();
        Write(root, indent: "", text);
        return text.ToString().TrimStart('\n', ' ') + '\n';
    }

    private static void Write(YamlNode node, string indent, StringBuilder text)
    {
        switch (node)
        {
            case YamlScalar scalar:
                text.Append(' ').Append(TextOf(scalar));
                break;
            case YamlMap map:
                foreach (var (key, value) in map.Entries)
                {
                    text.Append('\n').Append(indent).Append(TextOf(key)).Append(':');
                    Write(value, indent + "  ", text);
                }

                break;
            case YamlList list:
                foreach (var item in list.Items)
                {
                    text.Append('\n').Append(indent).Append('-');
                    Write(item, indent + "  ", text);
                }

                break;
        }
    }

    private static string TextOf(YamlScalar scalar)
    {
        var place = scalar.Place;
        var shown = place.Source.Redacted.Show(place.Offset, place.Length, Mask);
        // Use the parsed value only if it has no secret or variable: the tree may contain expanded variables.
        if (place.Text.SequenceEqual(shown) && !shown.Contains("${", StringComparison.Ordinal))
            return scalar.IsPlain ? scalar.Text : Literal.Text(scalar.Text);
        var isPartial = !shown.Contains('\n') && shown.Trim('"', '\'') != Mask;
        return isPartial || !shown.Contains(Mask, StringComparison.Ordinal) ? shown : Mask;
    }
}
