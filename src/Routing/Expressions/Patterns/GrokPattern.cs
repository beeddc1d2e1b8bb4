using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;

namespace Weir.Routing.Expressions.Patterns;

/// <summary>A regular expression that is put together of named ones: <c>%{IP:client} %{INT:status:int}</c>.</summary>
/// <remarks>Any number of threads.</remarks>
internal sealed class GrokPattern
{
    /// <summary>Of a pattern with all that it names put in. The largest known ones have 10 000.</summary>
    private const int CharactersMax = PatternCompiler.InstructionsMax;

    private const int DepthMax = 30; // patterns within each other: one that names itself has no end

    private readonly GoRegex _regex;
    private readonly List<(int Group, string Name, string Type)> _fields;

    private GrokPattern(GoRegex regex, List<(int Group, string Name, string Type)> fields) =>
        (_regex, _fields) = (regex, fields);

    /// <param name="definitions">Patterns by name, before those of <see cref="GrokDefinitions"/>.</param>
    /// <param name="namedOnly">Whether parts without a name of their own are left out.</param>
    /// <param name="error">What is wrong; "" where nothing is.</param>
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

    /// <summary>Adds the parts that were found, as text, long, double or bool.</summary>
    /// <param name="error">A part that is not of the type that the pattern says.</param>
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

    /// <summary>Puts patterns in the place of their names. Groups get names that every regular expression
    /// takes.</summary>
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

        /// <returns>That of <c>(?P&lt;name&gt;</c>, which may have dots here; "" where no such group begins.</returns>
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
