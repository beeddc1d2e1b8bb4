using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;

namespace Weir.Routing.Expressions.Patterns;

/// <summary>A Grok pattern, which is a regular expression composed of named patterns: <c>%{IP:client}
/// %{INT:status:int}</c>.</summary>
/// <remarks>Thread-safe.</remarks>
internal sealed class GrokPattern
{
    /// <summary>The most characters in a pattern after all names are expanded. The largest known patterns have
    /// 10,000.</summary>
    private const int CharactersMax = PatternCompiler.InstructionsMax;

    // the deepest nesting of named patterns, which stops a pattern that refers to itself
    private const int DepthMax = 30;

    private readonly GoRegex _regex;
    private readonly List<(int Group, string Name, string Type)> _fields;

    private GrokPattern(GoRegex regex, List<(int Group, string Name, string Type)> fields) =>
        (_regex, _fields) = (regex, fields);

    /// <param name="definitions">Custom patterns by name. They take precedence over
    /// <see cref="GrokDefinitions"/>.</param>
    /// <param name="namedOnly">Whether a pattern without a field name, such as <c>%{IP}</c>, is matched without being
    /// captured.</param>
    /// <param name="error">The reason why the pattern is invalid; "" on success.</param>
    public static bool TryCompile(
        string pattern, IReadOnlyDictionary<string, string> definitions, bool namedOnly,
        [NotNullWhen(true)] out GrokPattern? compiled, out string error)
    {
        compiled = null;
        var expansion = new Expansion(definitions, namedOnly);
        expansion.Add(pattern, 0);
        error = expansion.Error;
        if (error.Length > 0 || !GoRegex.TryCompile(expansion.Text, out var regex, out error)) return false;
        var fields = new List<(int, string, string)>();
        for (var group = 1; group < regex.GroupNames.Count; group++)
        {
            if (!int.TryParse(regex.GroupNames[group].AsSpan().TrimStart(Expansion.GroupPrefix), out var at)) continue;
            fields.Add((group, expansion.Fields[at].Name, expansion.Fields[at].Type));
        }

        compiled = new GrokPattern(regex, fields);
        return true;
    }

    /// <summary>Adds the captured fields to <paramref name="found"/>, as string, long, double or bool. Returns false
    /// only if a conversion fails; a text that does not match adds nothing.</summary>
    /// <param name="error">Names a field whose text cannot be converted to its declared type; "" on success.</param>
    public bool TryMatch(string text, IDictionary<string, object?> found, out string error)
    {
        error = "";
        var bytes = Encoding.UTF8.GetBytes(text);
        var bounds = new int[_regex.BoundsEach];
        if (!_regex.TryMatch(bytes, bounds)) return true;
        foreach (var (group, name, type) in _fields)
        {
            var (start, end) = (bounds[group * 2], bounds[group * 2 + 1]);
            if (start < 0 || start == end) continue;
            if (Convert(Encoding.UTF8.GetString(bytes.AsSpan(start..end)), type) is { } value) found[name] = value;
            else error = $"{name} is not a valid {type}";
        }

        return error.Length == 0;
    }

    private static object? Convert(string text, string type) => type switch
    {
        "int" or "long" => long.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null,
        "float" or "double" => double.TryParse(text, CultureInfo.InvariantCulture, out var number) ? number : null,
        "bool" or "boolean" => bool.TryParse(text, out var truth) ? truth : null,
        _ => text,
    };

    /// <summary>Expands the named patterns into one regular expression. Groups get generated names, because a field's
    /// name may be invalid as a group name.</summary>
    private sealed class Expansion(IReadOnlyDictionary<string, string> definitions, bool namedOnly)
    {
        public const char GroupPrefix = 'g';

        private readonly StringBuilder _text = new();

        public string Text => _text.ToString();

        public string Error { get; private set; } = "";

        public List<(string Name, string Type)> Fields { get; } = [];

        public void Add(string pattern, int depth)
        {
            for (var at = 0; at < pattern.Length && Error.Length == 0;)
            {
                if (pattern[at] == '\\' && at + 1 < pattern.Length)
                {
                    _text.Append(pattern, at, 2);
                    at += 2;
                }
                else if (IsAt(pattern, at, "%{") && pattern.IndexOf('}', at) is var end and > 0)
                {
                    AddNamed(pattern[(at + 2)..end].Split(':'), depth);
                    at = end + 1;
                }
                else if (GroupNameAt(pattern, at) is { Length: > 0 } name)
                {
                    OpenGroup(name, "");
                    at = pattern.IndexOf('>', at) + 1;
                }
                else _text.Append(pattern[at++]);
            }

            if (_text.Length > CharactersMax) Error = $"it has more than {CharactersMax} characters";
        }

        private static bool IsAt(string text, int at, string part) =>
            string.CompareOrdinal(text, at, part, 0, part.Length) == 0;

        /// <returns>The name in <c>(?P&lt;name&gt;</c>, which may contain dots in Grok; "" if no named group begins
        /// here.</returns>
        private static string GroupNameAt(string pattern, int at)
        {
            var start = IsAt(pattern, at, "(?P<") ? at + 4 : IsAt(pattern, at, "(?<") ? at + 3 : -1;
            var end = start < 0 ? -1 : pattern.IndexOf('>', start);
            return end < 0 || pattern.AsSpan(start, end - start).ContainsAny("=!()") ? "" : pattern[start..end];
        }

        private void AddNamed(string[] parts, int depth)
        {
            var name = parts[0];
            if (!definitions.TryGetValue(name, out var pattern) && !GrokDefinitions.All.TryGetValue(name, out pattern))
                Error = $"there is no pattern {name}";
            else if (depth >= DepthMax) Error = $"the pattern {name} refers to itself";
            if (Error.Length > 0) return;
            if (parts.Length > 1) OpenGroup(parts[1], parts.Length > 2 ? parts[2] : "");
            else if (namedOnly) _text.Append("(?:");
            else OpenGroup(name, "");
            Add(pattern!, depth + 1);
            _text.Append(')');
        }

        private void OpenGroup(string name, string type)
        {
            _text.Append("(?P<").Append(GroupPrefix).Append(Fields.Count).Append('>');
            Fields.Add((name, type));
        }
    }
}
