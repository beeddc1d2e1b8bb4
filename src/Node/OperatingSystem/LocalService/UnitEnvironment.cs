using System.Text;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.OperatingSystem.LocalService;

internal enum IdleReason
{
    /// <summary>An environment file has another value, which wins.</summary>
    Overridden,

    /// <summary>The process was started with another value.</summary>
    NeedsRestart,

    /// <summary>The unit was taken over, and does not read the setting.</summary>
    NotRead,
}

/// <summary>A setting of a unit that has no effect. The texts name variables, but never show their values.</summary>
internal sealed record IdleSetting(IdleReason Reason, string Cause, string Remedy)
{
    /// <summary>Whether the node sends notifications to another receiver, or about other topics, than its environment
    /// file says.</summary>
    public bool MisdirectsNotifications { get; init; }
}

/// <summary>The variables with which a unit would start now, from its settings and its environment files.</summary>
internal sealed class UnitEnvironment
{
    public const string PackagedFile = Installation.PackagedEnvironmentFile;

    /// <summary>The value of <c>WEIR_OPTIONS</c> in the package.</summary>
    private const string PackagedOptions = "--store.enabled";

    private const string UnitSetting = "Environment=";

    private readonly ServiceUnit _unit;
    private readonly string _root;
    private readonly Dictionary<string, string> _variables = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _sources = new(StringComparer.Ordinal);
    private readonly Dictionary<string, string> _texts = new(StringComparer.Ordinal);
    private readonly List<string> _denied = [];
    private readonly List<IdleSetting> _overridden = [];

    /// <param name="root">The root of the file system.</param>
    public UnitEnvironment(ServiceUnit unit, string root = "")
    {
        _unit = unit;
        _root = root;
        foreach (var assignment in UnitText.SplitWords(unit["Environment"]))
            if (assignment.Split('=', 2) is [var name, var value]) Set(name, value, UnitSetting);
        foreach (var file in unit.List("EnvironmentFiles").Select(shown => shown.Split(" (ignore_errors=")[0]))
        {
            var text = ReadFile(file);
            if (text is null)
            {
                _denied.Add(file);
                continue;
            }

            _texts[file] = text;
            foreach (var (name, value) in UnitText.ReadEnvironment(text)) Set(name, value, file);
        }
    }

    public IReadOnlyDictionary<string, string> Variables => _variables;

    /// <summary>The texts of the environment files, by path.</summary>
    public IReadOnlyDictionary<string, string> Texts => _texts;

    /// <summary>The environment files that this user cannot read.</summary>
    public IReadOnlyList<string> DeniedFiles => _denied;

    /// <inheritdoc cref="PackagedService.IsInUseAsync"/>
    public bool IsPackagedInUse { get; init; }

    private string Restart => $"run `{_unit.Installation.RestartCommand}`";

    /// <summary>Reads a unit's environment. It checks whether <c>weir.service</c> is in use only if the unit is another
    /// one.</summary>
    public static async Task<UnitEnvironment> ReadAsync(ServiceUnit unit) =>
        new(unit) { IsPackagedInUse = unit.Name == ServiceUnit.Packaged || await PackagedService.IsInUseAsync() };

    /// <summary>Finds the settings without effect of the local service, if that runs the node.</summary>
    /// <param name="address">The node's address; null for the default one.</param>
    public static async Task<List<IdleSetting>> FindIdleSettingsAsync(Uri? address)
    {
        var found = await ServiceFinder.FindAsync(address);
        if (found?.Unit.Phase != ServicePhase.Running) return [];
        var environment = await ReadAsync(found.Unit);
        return environment.FindIdleSettings(isAlone: found.Others.Count == 0);
    }

    /// <param name="isAlone">No other unit runs Weir, so the packaged file is meant for this one.</param>
    public List<IdleSetting> FindIdleSettings(bool isAlone)
    {
        var isTakenOver = _unit.Name != ServiceUnit.Packaged;
        return [.. _overridden, .. FindStale(), .. isTakenOver && isAlone ? FindUnread() : []];
    }

    /// <summary>Whether a value has any character other than <c>=</c>. A line with only a Base64 secret, such as
    /// <c>c2VjcmV0MQ==</c>, is parsed as a variable whose value is the padding, and its name must not appear in a
    /// message.</summary>
    private static bool HasValue(string value) => value.Trim('=').Length > 0;

    public static bool IsForNotifications(string name) =>
        name is WeirVariables.NotifyUrl or WeirVariables.NotifyType or WeirVariables.NotifyOn;

    private static string JoinNames(IEnumerable<string> names) =>
        string.Join(", ", names.Distinct().Order(StringComparer.Ordinal));

    private void Set(string name, string value, string source)
    {
        var former = _variables.GetValueOrDefault(name, "");
        var formerSource = _sources.GetValueOrDefault(name, source);
        _variables[name] = value;
        _sources[name] = source;

        // Report only overrides that concern Weir. The units of other programs have defaults that their environment
        // files are meant to replace.
        var concernsWeir = _unit.Name == ServiceUnit.Packaged || source == PackagedFile
            || name.StartsWith(WeirVariables.Prefix, StringComparison.Ordinal);
        if (!concernsWeir || formerSource == source || former == value || !HasValue(former)) return;
        var place = formerSource == UnitSetting ? $"the {UnitSetting} of {_unit.Name} or of a drop-in" : formerSource;
        _overridden.Add(new IdleSetting(
            IdleReason.Overridden, $"{name} in {place} has no effect, because {source} has another value for it",
            $"keep it in only one of the two places, and run `{_unit.Installation.ReloadAndRestartCommand}`")
        {
            MisdirectsNotifications = formerSource == PackagedFile && IsForNotifications(name),
        });
    }

    private IEnumerable<IdleSetting> FindStale()
    {
        if (_unit.Phase != ServicePhase.Running) return [];
        var started = _denied.Count == 0 ? ReadFile($"/proc/{_unit["MainPID"]}/environ") : null;
        var changed = started is null ? ListChangedFiles() : ListChangedVariables(started);
        if (changed.Count == 0) return [];
        var cause = $"{JoinNames(changed)} {(changed.Count == 1 ? "has" : "have")} changed since {_unit.Name} started, "
            + "and a reload does not apply variables";
        var isMisdirected = changed.Exists(IsForNotifications);
        return [new IdleSetting(IdleReason.NeedsRestart, cause, Restart) { MisdirectsNotifications = isMisdirected }];
    }

    /// <summary>Lists the environment files that were modified since the unit started. This works for a user who may
    /// not read the values.</summary>
    private List<string> ListChangedFiles()
    {
        var startedAt = _unit.FindStartTime(TimeProvider.System);
        return [.. _denied.Concat(_texts.Keys).Where(file => File.GetLastWriteTimeUtc(_root + file) > startedAt)];
    }

    /// <param name="started">The environment of the process; empty if the process has just ended.</param>
    private List<string> ListChangedVariables(string started)
    {
        if (started.Length == 0) return [];
        var running = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var variable in started.Split('\0'))
            if (variable.Split('=', 2) is [var name, var value]) running[name] = value;

        // The process also has systemd's variables, so a removed variable can be detected only if it is one of Weir's.
        var own = WeirVariables.All.Select(variable => variable.Name).Where(name => name != WeirVariables.HandedOver);
        return [.. _variables.Keys.Union(own).Where(HasChanged)];

        bool HasChanged(string name)
        {
            // Ignore a variable that the command line sets, as in `env NAME=value weir`.
            if (_unit["ExecStart"].Contains($"{name}=", StringComparison.Ordinal)) return false;
            var current = running.GetValueOrDefault(name, "");
            var next = _variables.GetValueOrDefault(name, "");
            return current != next && (HasValue(current) || HasValue(next));
        }
    }

    /// <summary>The settings of the packaged file that a unit which was taken over does not get.</summary>
    public IEnumerable<IdleSetting> FindUnread()
    {
        var node = _unit.Installation;
        var packaged = UnitText.ReadEnvironment(ReadFile(PackagedFile) ?? "")
            .Where(variable => HasValue(variable.Value)).ToList();
        var options = packaged.LastOrDefault(variable => variable.Key == WeirVariables.Options).Value;
        var usesOptions = _unit["ExecStart"].Contains(WeirVariables.Options, StringComparison.Ordinal);
        if (options is not (null or PackagedOptions) && !usesOptions)
        {
            yield return new IdleSetting(
                IdleReason.NotRead, $"{WeirVariables.Options} has no effect, because {_unit.Name} has its own command",
                $"move its flags to {node.FlagsPlace} and run `{node.ReloadAndRestartCommand}`, or run "
                + $"`sudo weir takeover {node.Unit} --finish`");
        }

        var copy = $"{node.DropInFolder}/{Installation.TakeoverVariables}";
        if (_texts.ContainsKey(PackagedFile) || _denied.Contains(copy)) yield break;
        var wanted = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var (name, value) in packaged) wanted[name] = value;
        var names = wanted.Keys.Where(name => name != WeirVariables.Options)
            .Where(name => wanted[name] != _variables.GetValueOrDefault(name)).ToList();
        var removed = UnitText.ReadEnvironment(_texts.GetValueOrDefault(copy, ""))
            .Where(variable => HasValue(variable.Value) && !wanted.ContainsKey(variable.Key))
            .Select(variable => variable.Key).ToList();
        var remedy = IsPackagedInUse
            ? $"that file belongs to {ServiceUnit.Packaged}; to set variables for {_unit.Name}, run "
                + $"`sudo systemctl edit {node.Unit}`, and then `{node.RestartCommand}`"
            : $"to apply the whole file, run `{Installation.Package.RestartCommand}`";
        if (names.Count > 0)
        {
            yield return new IdleSetting(
                IdleReason.NotRead, $"{_unit.Name} does not get {JoinNames(names)} from {PackagedFile}", remedy)
            {
                MisdirectsNotifications = !IsPackagedInUse && names.Concat(removed).Any(IsForNotifications),
            };
        }
        else if (removed.Count > 0 && !IsPackagedInUse)
        {
            yield return new IdleSetting(
                IdleReason.NotRead, $"{_unit.Name} still has {JoinNames(removed)}, which {PackagedFile} no longer sets",
                remedy) { MisdirectsNotifications = true };
        }
    }

    /// <returns>"" if the file does not exist; null if this user cannot read it.</returns>
    private string? ReadFile(string path)
    {
        try
        {
            // Keep a byte order mark, because systemd treats it as part of the first variable's name.
            return Encoding.UTF8.GetString(File.ReadAllBytes(_root + path));
        }
        catch (Exception missing) when (missing is FileNotFoundException or DirectoryNotFoundException)
        {
            return "";
        }
        catch (UnauthorizedAccessException)
        {
            return null;
        }
    }
}
