using System.Text.RegularExpressions;
using Weir.Node.OperatingSystem.LocalService;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>Turns the <c>ExecStart</c> that systemd reports into one that starts Weir.</summary>
/// <remarks>systemd has already applied drop-ins, continuations, quotes and specifiers. Variables stay unexpanded, so
/// an <c>EnvironmentFile</c> keeps working and its secrets stay out of the drop-in.</remarks>
internal static partial class StartCommand
{
    private const string AlloyWrapper = "alloy run $CUSTOM_ARGS --storage.path=/var/lib/alloy/data $CONFIG_FILE";

    private static readonly (string Flag, string Prefix)[] Prefixes =
        [("no-env-expand", ":"), ("privileged", "+"), ("no-setuid", "!"), ("ambient", "!!")];

    /// <param name="shown">The value of <c>ExecStartEx</c> or <c>ExecStart</c> in <c>systemctl show</c>.</param>
    /// <param name="running">The Promtail or Alloy that this command started.</param>
    /// <param name="weir">The path of Weir's binary.</param>
    /// <param name="hostName">The machine's host name if the unit uses <c>%H</c>, and otherwise null. The result has
    /// <c>%H</c> in its place again.</param>
    /// <returns>The value for a unit file; null if the command does not name the program.</returns>
    public static string? Translate(string shown, RunningCommand running, string weir, string? hostName = null)
    {
        if (Shown().Match(shown) is not { Success: true } match || running.Dialect is null) return null;
        if (Replace(match.Groups["path"].Value, match.Groups["arguments"].Value, running, weir) is not { } words)
            return null;
        var flags = match.Groups["flags"].Value.Split(' ');
        var line = string.Concat(Prefixes.Where(one => flags.Contains(one.Flag)).Select(one => one.Prefix))
            + string.Join(' ', words.Select(Quote));
        return hostName is null ? line : Regex.Replace(line, $"(?<==){Regex.Escape(hostName)}(?=$|[ ,\"])", "%H");
    }

    /// <returns>The program and its arguments. An argument that contains spaces is split into several words.</returns>
    public static string[] ListWords(string shown)
    {
        var groups = Shown().Match(shown).Groups;
        return [groups["path"].Value, .. groups["arguments"].Value.Split(' ', StringSplitOptions.RemoveEmptyEntries)];
    }

    private static List<string>? Replace(string path, string arguments, RunningCommand running, string weir)
    {
        // Alloy's package starts a script that runs this command.
        if (path.EndsWith("alloy-wrapper", StringComparison.Ordinal)) return [weir, .. AlloyWrapper.Split(' ')];
        if (Path.GetFileName(path) is "sh" or "bash" or "dash" or "ash" or "zsh")
            return ReplaceInScript(path, arguments, running, weir);
        List<string> words = [path, .. Split(arguments, running)];
        // Behind a launcher such as env or nice, find the collector's name among the arguments.
        var program = PackagedService.GetCollector(path) is null ? words.LastIndexOf(running.Arguments[0]) : 0;
        return program < 0 ? null : [.. words[..program], weir, running.Dialect!, .. words[(program + 1)..]];
    }

    private static List<string>? ReplaceInScript(string shell, string arguments, RunningCommand running, string weir)
    {
        if (ShellArguments().Match(arguments) is not { Success: true } match) return null;
        var script = match.Groups["script"].Value;
        var call = Regex.Matches(
                script, $"""(?<=^|[\s;&|(])(["']?){Regex.Escape(running.Arguments[0])}\1(?=\s+["']?(-|\$|run\b))""")
            .LastOrDefault();
        if (call is null) return null;
        var program = $"'{weir.Replace("'", @"'\''", StringComparison.Ordinal)}' {running.Dialect}";
        return
        [
            shell, .. match.Groups["options"].Value.Split(' '),
            script[..call.Index] + program + script[(call.Index + call.Length)..],
        ];
    }

    /// <summary>Splits the arguments that systemctl has joined with spaces. The running process shows which words form
    /// one argument.</summary>
    private static IEnumerable<string> Split(string arguments, RunningCommand running)
    {
        var words = arguments.Length == 0 ? [] : arguments.Split(' ');
        var whole = running.Arguments.Concat(running.Variables.Select(one => $"{one.Key}={one.Value}")).ToHashSet();
        for (int start = 0, end; start < words.Length; start = end)
        {
            end = words.Length;
            while (end > start + 1 && !whole.Contains(Expand(string.Join(' ', words[start..end])))) end--;
            yield return string.Join(' ', words[start..end]);
        }

        string Expand(string text) => Variable().Replace(
            text, found => found.Value == "$$" ? "$" : running.Variables.GetValueOrDefault(found.Groups[1].Value, ""));
    }

    /// <returns>One word of a command line in a unit file.</returns>
    public static string Quote(string word)
    {
        var escaped = string.Concat(word.Select(letter => letter switch
        {
            '%' => "%%",
            '"' or '\\' => $"\\{letter}",
            < ' ' => $"\\x{(int)letter:x2}",
            _ => letter.ToString(),
        }));
        return word.Length == 0 || escaped.AsSpan().ContainsAny(" ';\\") ? $"\"{escaped}\"" : escaped;
    }

    [GeneratedRegex(
        @"^\{ path=(?<path>.*?) ; argv\[\]=(\k<path>|\S+)( (?<arguments>.*))? ; "
        + "(ignore_errors|flags)=(?<flags>[^;]*); start_time=", RegexOptions.Singleline)]
    private static partial Regex Shown();

    [GeneratedRegex(@"^(?<options>(-\S*o \w+ |-\S+ )*?-[a-z]*c[a-z]*) (?<script>.*)", RegexOptions.Singleline)]
    private static partial Regex ShellArguments();

    [GeneratedRegex(@"\$\$|\$\{(\w+)\}")]
    private static partial Regex Variable();
}
