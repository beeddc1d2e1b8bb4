using Weir.Node.Application.Settings;
using Weir.Node.Application.Switching.Takeover;
using Weir.Node.Deliver.Spool;
using Weir.Node.Operate.Configuration;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.LocalService;

namespace Weir.Node.Application.Switching.Finishing;

/// <summary>The Weir process in a unit that was taken over. All facts come from the process, because the unit file may
/// already be gone.</summary>
internal sealed class TakenProcess
{
    private const long FileBytesMax = 256L << 20;

    /// <summary>The capability bits CAP_DAC_OVERRIDE and CAP_DAC_READ_SEARCH. Either one allows reading any
    /// file.</summary>
    private const long ReadsAllFiles = 0b110;

    private readonly string _process;
    private readonly Dictionary<string, string[]> _status;

    private TakenProcess(string process, RunningCommand command, NodeSettings settings, string storage)
    {
        _process = process;
        _status = File.ReadLines($"{process}/status")
            .Select(line => line.Split([':', '\t', ' '], StringSplitOptions.RemoveEmptyEntries))
            .DistinctBy(fields => fields[0]).ToDictionary(fields => fields[0], fields => fields[1..]);
        Command = command;
        Settings = settings;
        Storage = storage;
        Configuration = new ConfigurationReader(settings.Stability, settings.Format).ReadPath(settings.Configuration!);
    }

    public RunningCommand Command { get; }

    public NodeSettings Settings { get; }

    /// <summary>The configuration as it is on disk now.</summary>
    public ReadConfiguration Configuration { get; }

    /// <summary>The storage folder, with symbolic links resolved.</summary>
    public string Storage { get; }

    /// <summary>The user and group, as <c>chown</c> takes them.</summary>
    public string Owner => $"{User}:{Group}";

    private string User => _status["Uid"][0];

    private string Group => _status["Gid"][0];

    /// <summary>Finds the Weir process of a unit, and gives this process the same environment and working
    /// directory.</summary>
    /// <exception cref="IOException">The unit does not run Weir, or its storage, command line or configuration is
    /// unusable.</exception>
    public static TakenProcess Adopt(ServiceUnit unit)
    {
        var process = unit.ListProcesses().FirstOrDefault(candidate => StopReceipt.FindSpool(candidate) is not null)
            ?? throw new IOException($"{unit.Name} does not run Weir yet: run `sudo systemctl restart {unit.Name}`");
        var storage = Path.GetDirectoryName(StopReceipt.FindSpool(process))!;
        if (!StoppedSpool.Exists($"{storage}/spool") || !IsSameFile(storage, $"{process}/root{storage}"))
            throw new IOException($"only {unit.Name} sees its storage {storage}: move it to a StateDirectory first");
        var command = RunningCommand.Read(process);
        command.Adopt();
        if (!command.TryParse(out var settings, out var problem)) throw new IOException(problem);
        if (settings.Configuration is null) throw new IOException($"{unit.Name} has no configuration file to move");
        var taken = new TakenProcess(process, command, settings, storage);
        return taken.Configuration.Plans is not null ? taken : throw new IOException(
            $"{string.Join("\n\n", taken.Configuration.Errors)}\n\nCorrect or restore the configuration first.");
    }

    /// <summary>Whether the file exists for the service, which can have a private <c>/tmp</c>.</summary>
    public bool HasFile(string path) => Locate(path) is not null;

    /// <summary>Reads with the service's rights, so that its configuration cannot make root copy another user's
    /// secret.</summary>
    /// <returns>Null if the service has no such file, or may not read it.</returns>
    public async Task<byte[]?> ReadAsync(string path)
    {
        var located = Locate(path);
        if (located is null || !FileFacts.TryRead(located, out var file, out _)) return null;
        if (file.Size > FileBytesMax) throw new IOException($"{path} is too large to copy: move it to another folder");
        if ((ReadCapabilities("CapEff") & ReadsAllFiles) != 0) return await File.ReadAllBytesAsync(located);
        var (isRead, text) = await Systemctl.ExecuteAsync(
            "setpriv", $"--reuid={User}", $"--regid={Group}",
            $"--groups={string.Join(',', _status["Groups"].Append(Group))}", "/usr/bin/base64", "--", located);
        return isRead ? Convert.FromBase64String(text) : null;
    }

    /// <summary>Composes a unit file that can start this process again. The takeover's drop-in supplies the
    /// command.</summary>
    public string ComposeUnit(string environmentFile)
    {
        var ambient = ReadCapabilities("CapAmb");
        return $"""
            # Stands in for the deleted unit file until the next reboot. Written by `weir takeover --finish`.
            [Service]
            User={User}
            Group={Group}
            SupplementaryGroups={string.Join(' ', _status["Groups"])}
            AmbientCapabilities={string.Join(' ', Enumerable.Range(0, 64).Where(bit => ((ambient >> bit) & 1) != 0))}
            WorkingDirectory=-{Command.Folder.Replace("%", "%%", StringComparison.Ordinal)}
            EnvironmentFile={environmentFile}
            Restart=on-failure

            """;
    }

    private long ReadCapabilities(string set) => Convert.ToInt64(_status[set][0], 16);

    private string? Locate(string path)
    {
        var inside = $"{_process}/root{path}";
        if (!FileFacts.TryRead(inside, out var file, out _) || file.Kind != FileKind.Regular) return null;
        return IsSameFile(path, inside) ? path : inside;
    }

    private static bool IsSameFile(string one, string other) => FileFacts.TryRead(one, out var first, out _)
        && FileFacts.TryRead(other, out var second, out _) && first.Identity == second.Identity;
}
