namespace Weir.Node.OperatingSystem.Terminal;

/// <summary>Suggests Weir's equivalent for the flags that people know from <c>docker logs</c>, <c>kubectl logs</c> and
/// <c>journalctl</c>.</summary>
internal static class LogToolFlags
{
    /// <param name="words">The command line, for the flag's value.</param>
    /// <param name="options">The names of the command's options.</param>
    /// <returns>What to type instead; null if the command has no such form.</returns>
    public static string? FindForm(string flag, List<string> words, IReadOnlySet<string> options)
    {
        var value = FindValue(flag, words);
        return flag switch
        {
            "--tail" or "--lines" when options.Contains("--limit") =>
                $"--limit {(value is not null && value.All(char.IsAsciiDigit) ? value : "100")}",
            "--level" or "--priority" => $"the filter 'level>={value ?? "error"}'",
            "--host" when options.Contains("--node") => $"--node {value ?? "NAME"}",
            // Suggest service=, because lines need not have a container or unit label, but always have a service.
            "--container" or "--unit" => "the filter service=NAME, with a name from `weir services`",
            "--service" or "--namespace" or "--pod" or "--host" or "--job" =>
                $"the filter {flag[2..]}={value ?? "NAME"}",
            "--grep" => $"the filter {value ?? "WORD"}, without an option",
            _ => null,
        };
    }

    /// <returns>Null unless the flag has a value that needs no quotes.</returns>
    private static string? FindValue(string flag, List<string> words)
    {
        var at = words.FindIndex(word => word.Split('=')[0] == flag);
        var value = words[at] != flag ? words[at][(flag.Length + 1)..] : words.ElementAtOrDefault(at + 1) ?? "";
        var isPlain = value.All(one => char.IsLetterOrDigit(one) || one is '-' or '_' or '.');
        return value is [not '-', ..] && isPlain ? value : null;
    }
}
