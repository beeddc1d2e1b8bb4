using Tomlyn;
using Tomlyn.Model;
using Tomlyn.Parsing;
using Weir.Routing.Expressions.Patterns;

namespace Weir.Routing.Pipeline.Secrets;

/// <summary>Thrown if a file with secret rules is invalid.</summary>
/// <param name="message">The reason. It begins with the line number if that is known.</param>
public sealed class SecretRuleException(string message) : Exception(message);

/// <summary>Parses rules in the format of Gitleaks. Settings about files and commits do not apply to log lines, and are
/// ignored.</summary>
internal static class SecretRuleFile
{
    /// <exception cref="SecretRuleException">The file is invalid.</exception>
    public static SecretFinder Parse(string text)
    {
        var file = Read(text);
        var extend = Table(file, "extend");
        if (extend?.ContainsKey("path") == true)
            throw new SecretRuleException("extend.path is not supported: write the rules into one file");
        var rules = new List<SecretRule>();
        if (extend is not null && Flag(extend, "useDefault")) rules.AddRange(BuiltInRules.All);
        foreach (var rule in Tables(file, "rules")) Take(rule, rules);
        var disabled = Texts(extend, "disabledRules");
        rules.RemoveAll(rule => disabled.Contains(rule.Id));
        var exceptions = new List<SecretException>();
        foreach (var list in Exceptions(file))
        {
            if (ReadException(list, "the allowlist") is not { } exception) continue;
            var targets = Texts(list, "targetRules");
            if (targets.Count == 0) exceptions.Add(exception);
            for (var i = 0; i < rules.Count; i++)
                if (targets.Contains(rules[i].Id))
                    rules[i] = rules[i] with { Exceptions = [.. rules[i].Exceptions, exception] };
        }

        if (rules.Count > SecretFinder.RulesMax)
            throw new SecretRuleException($"it has more than {SecretFinder.RulesMax} rules");
        return rules.Count > 0 ? new SecretFinder(rules, exceptions)
            : throw new SecretRuleException("it has no rules; [extend] with useDefault = true adds the built-in ones");
    }

    private static TomlTable Read(string text)
    {
        try
        {
            var file = TomlSerializer.Deserialize<TomlTable>(text)!;
            SyntaxParser.ParseStrict(text); // parse again, because only this parser rejects duplicate keys
            return file;
        }
        catch (TomlException wrong)
        {
            var reason = (wrong.Diagnostics.FirstOrDefault()?.Message ?? wrong.Message).Split(" Change Toml")[0];
            var hint = reason.Contains("escape", StringComparison.Ordinal) ? "; enclose patterns in ''' … '''" : "";
            throw new SecretRuleException(wrong.Line is { } line ? $"line {line}: {reason}{hint}" : reason);
        }
        // The TOML library throws this while it formats an error about an invalid character.
        catch (ArgumentOutOfRangeException)
        {
            throw new SecretRuleException("a string ends in a backslash, or has an invalid escape sequence");
        }
    }

    /// <summary>Adds the rule that a TOML table describes to the list. If the list already has a rule with that id, the
    /// table's settings are merged into that rule.</summary>
    private static void Take(TomlTable table, List<SecretRule> rules)
    {
        if (Text(table, "id") is not { Length: > 0 } id) throw new SecretRuleException("a rule has no id");
        var at = rules.FindIndex(rule => rule.Id == id);
        var pattern = Text(table, "regex");
        if (pattern is null && at < 0)
        {
            if (table.ContainsKey("path")) return; // the rule only matches file paths
            throw new SecretRuleException($"rule \"{id}\" has no regex");
        }

        var known = at >= 0 ? rules[at] : new SecretRule(id, Compile(pattern!, id), 0, [], 0, []);
        var changed = known with
        {
            Pattern = pattern is null ? known.Pattern : Compile(pattern, id),
            Group = table.ContainsKey("secretGroup") ? (int)Number(table, "secretGroup") : known.Group,
            Entropy = table.ContainsKey("entropy") ? Number(table, "entropy") : known.Entropy,
            Keywords = [.. known.Keywords, .. Texts(table, "keywords")],
            Exceptions =
            [
                .. known.Exceptions,
                .. Exceptions(table).Select(list => ReadException(list, $"rule \"{id}\"")).OfType<SecretException>(),
            ],
        };
        if (at >= 0) rules[at] = changed;
        else rules.Add(changed);
    }

    private static SecretException? ReadException(TomlTable table, string owner)
    {
        var patterns = Texts(table, "regexes").Select(regex => Compile(regex, owner)).ToList();
        var words = Texts(table, "stopwords");
        var needsAll = Text(table, "condition")?.ToUpperInvariant() is "AND" or "&&";
        // Ignore an allowlist that also requires a path or a commit, because log lines have neither.
        var isAboutFiles = needsAll && (table.ContainsKey("paths") || table.ContainsKey("commits"));
        if (isAboutFiles || patterns.Count + words.Count == 0) return null;
        var target = Text(table, "regexTarget") switch
        {
            null or "" or "secret" => ExceptionTarget.Secret,
            "match" => ExceptionTarget.Match,
            "line" => ExceptionTarget.Line,
            var other => throw new SecretRuleException(
                $"{owner}: regexTarget \"{other}\" must be secret, match or line"),
        };
        return new SecretException(target, patterns, words.Count == 0 ? [] : [SecretFinder.AnyOf(words)!], needsAll);
    }

    private static GoRegex Compile(string pattern, string owner) =>
        GoRegex.TryCompile(pattern, out var regex, out var error)
            ? regex : throw new SecretRuleException($"{owner}: {error}");

    // Returns the allowlists of a table: the single "allowlist" of Gitleaks' older format, and the newer list
    // "allowlists".
    private static IEnumerable<TomlTable> Exceptions(TomlTable table)
    {
        if (Table(table, "allowlist") is { } one) yield return one;
        foreach (var list in Tables(table, "allowlists")) yield return list;
    }

    private static object? Get(TomlTable? table, string name)
    {
        foreach (var (key, value) in table ?? [])
            if (key.Equals(name, StringComparison.OrdinalIgnoreCase)) return value;
        return null;
    }

    private static TomlTable? Table(TomlTable table, string name) =>
        Get(table, name) switch
        {
            null or IEnumerable<object?> => null,
            TomlTable found => found,
            _ => throw new SecretRuleException($"\"{name}\" is not a table"),
        };

    private static List<TomlTable> Tables(TomlTable table, string name) =>
        Get(table, name) switch
        {
            null or TomlTable => [],
            IEnumerable<object?> list when list.All(item => item is TomlTable) => [.. list.Cast<TomlTable>()],
            _ => throw new SecretRuleException($"\"{name}\" is not a list of tables"),
        };

    private static List<string> Texts(TomlTable? table, string name) => Get(table, name) switch
    {
        null => [],
        IEnumerable<object?> list when list.All(item => item is string) => [.. list.Cast<string>()],
        _ => throw new SecretRuleException($"\"{name}\" is not a list of strings"),
    };

    private static string? Text(TomlTable table, string name) => Get(table, name) switch
    {
        null => null,
        string text => text,
        _ => throw new SecretRuleException($"\"{name}\" is not a string"),
    };

    private static double Number(TomlTable table, string name) => Get(table, name) switch
    {
        long whole and >= 0 and < 1000 => whole,
        double number and >= 0 and < 1000 => number,
        _ => throw new SecretRuleException($"\"{name}\" must be a number from 0 to below 1000"),
    };

    private static bool Flag(TomlTable table, string name) => Get(table, name) switch
    {
        null => false,
        bool flag => flag,
        _ => throw new SecretRuleException($"\"{name}\" is neither true nor false"),
    };
}
