using System.Net;
using System.Text.RegularExpressions;
using Weir.Node.Application.Settings;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Deliver.Spool;
using Weir.Node.OperatingSystem.LocalService;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Application.Switching.Finishing;

/// <summary>The drop-in and the environment file with which <c>weir.service</c> runs the old unit's command.</summary>
/// <param name="configuration">The configuration's new path, or null if the old flags still apply.</param>
/// <param name="variables">From <see cref="SelectVariables"/>.</param>
/// <seealso href="docs/formats/local-service.md"/>
internal sealed partial class ServiceDefinition(
    RunningCommand old, NodeSettings settings, string? configuration, IReadOnlyDictionary<string, string> variables)
{
    /// <summary>The path of the drop-in. Its name sorts before the <c>override.conf</c> of <c>systemctl
    /// edit</c>.</summary>
    public const string DropIn = $"{Installation.UnitFolder}/weir.service.d/10-takeover.conf";

    public const string EnvironmentFile = "/etc/weir/takeover.env";

    private const string Options = "TAKEOVER_OPTIONS";
    private const string HostName = "HOSTNAME";

    /// <summary>The configuration is in Promtail's format, and so has a positions file.</summary>
    public bool HasPositionsFile { get; init; }

    /// <summary>Whether <c>HOSTNAME</c> is this machine's name. Alloy's unit sets it to <c>%H</c>, which must stay
    /// correct on a clone of the machine.</summary>
    private bool FollowsHostName => variables.GetValueOrDefault(HostName) == Dns.GetHostName();

    /// <summary>Returns the command's variables without those that systemd or Weir set for a single run.</summary>
    public static Dictionary<string, string> ListLastingVariables(RunningCommand command) =>
        command.Variables.Where(variable => !OfOneRun().IsMatch(variable.Key)).ToDictionary();

    /// <summary>Like <see cref="ListLastingVariables"/>, but also omits the variables that describe the old user and
    /// unit, unless the configuration uses them.</summary>
    public static Dictionary<string, string> SelectVariables(RunningCommand command, IReadOnlyList<string> sources) =>
        ListLastingVariables(command).Where(variable => !OfOldUnit().IsMatch(variable.Key)
            || sources.Any(text => Regex.IsMatch(text, $"[${{\"]{variable.Key}\\b"))).ToDictionary();

    public string ComposeDropIn(string unit)
    {
        List<string> words = ["/usr/bin/weir", "run"];
        if (configuration is not null) words.Add(configuration);
        words.Add($"{RunFlags.DialectName}={settings.Dialect.ToString().ToLowerInvariant()}");
        var isAlloy = settings.Dialect == Dialect.Alloy;
        var storage = isAlloy ? Path.GetDirectoryName(StorageFolder.OfService) : StorageFolder.OfService;
        words.Add($"--storage.path={storage}");
        words.Add($"--storage.alloy-path={StorageTransfer.PositionsFolder}");

        List<string> lines = [$"# Written by `weir takeover {unit} --finish`.", "[Service]"];
        if (FollowsHostName) lines.Add($"Environment={HostName}=%H");
        lines.Add($"EnvironmentFile={EnvironmentFile}");
        // Keep the working directory for relative log paths, unless it is the default or belongs to the old package,
        // which is about to be removed.
        if (old.Folder is not ("/" or "/var/lib/alloy" or "/var/lib/promtail" or "/etc/alloy" or "/etc/promtail"))
            lines.Add($"WorkingDirectory=-{old.Folder.Replace("%", "%%", StringComparison.Ordinal)}");
        if (isAlloy) lines.Add("# With Alloy's flags, the storage is the folder \"weir\" in --storage.path.");
        lines.Add("ExecStart=");
        lines.Add($"ExecStart={string.Join(' ', words.Select(StartCommand.Quote))} ${Options} $WEIR_OPTIONS");
        return string.Join('\n', lines) + "\n";
    }

    /// <remarks>The flags go into this file because one may contain a password, and every user can read a
    /// drop-in.</remarks>
    public string ComposeEnvironment(PathMap paths)
    {
        var flags = ListKeptFlags().Select(paths.Apply).ToList();
        if (HasPositionsFile) flags.Add($"--positions.file={StorageTransfer.PromtailPositions}");
        var all = new SortedDictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in variables) all[name] = paths.Apply(value);
        if (FollowsHostName) all.Remove(HostName);
        all[Options] = UnitText.JoinWords(flags);
        return "# The flags and variables of the service that Weir took over. They override /etc/weir/environment.\n"
            + UnitText.WriteEnvironment(all);
    }

    private IEnumerable<string> ListKeptFlags()
    {
        var words = old.Translated;
        for (var i = 1; i < words.Count; i++)
        {
            var word = words[i];
            var flag = word.StartsWith('-') ? word.TrimStart('-').Split('=')[0] : "";
            var isReplaced = flag is "dialect" or "storage.path" or "storage.alloy-path" or "positions.file"
                || (configuration is not null && (flag == "config.file" || word == settings.Path));
            if (!isReplaced) yield return word;
            else if (flag.Length > 0 && !word.Contains('=')) i++; // the next word is its value
        }
    }

    [GeneratedRegex("^(INVOCATION_ID|JOURNAL_STREAM|NOTIFY_SOCKET|SYSTEMD_EXEC_PID|LISTEN_(PID|FDS|FDNAMES)|"
        + @"WATCHDOG_(PID|USEC)|MEMORY_PRESSURE_\w+|WEIR_HANDED_OVER|SHLVL|OLDPWD|_)$|\W")]
    private static partial Regex OfOneRun();

    [GeneratedRegex(@"^(PATH|HOME|USER|LOGNAME|SHELL|PWD|LANG|TMPDIR|LD_\w+|CONFIG_FILE|CUSTOM_ARGS|WEIR_OPTIONS|"
        + "(STATE|RUNTIME|CACHE|LOGS|CONFIGURATION|CREDENTIALS)_DIRECTORY)$")]
    private static partial Regex OfOldUnit();
}
