using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;
using Weir.Routing.Pipeline.Components;

namespace Weir.Node.Application.Switching.Takeover;

/// <summary>Reports that the unit which this node has taken over no longer has a file. systemd keeps such a service
/// running, and never starts it again.</summary>
internal sealed class UnitFileCheck(string root, string unit, TimeProvider time)
{
    private const string Id = "service";

    /// <summary>The folders that may contain the unit file, in systemd's search order. <c>/run/systemd/system</c> is
    /// omitted, because it does not survive a reboot.</summary>
    private static readonly string[] Folders =
    [
        "run/systemd/transient", "run/systemd/generator.early", "etc/systemd/system", "etc/systemd/system.attached",
        "run/systemd/generator", "usr/local/lib/systemd/system", "lib/systemd/system", "usr/lib/systemd/system",
        "run/systemd/generator.late",
    ];

    private volatile ComponentState? _missing;

    /// <param name="root">The root of the file system.</param>
    /// <returns>Null unless the node runs in a unit that was taken over.</returns>
    public static UnitFileCheck? Find(string root, Installation node, TimeProvider time) =>
        node.Kind == InstallationKind.TakenOver ? new UnitFileCheck(root, $"{node.Unit}.service", time) : null;

    /// <summary>Checks that the unit file exists. Thread-safe.</summary>
    /// <returns>An empty list while the file exists.</returns>
    public IReadOnlyList<ComponentState> Check()
    {
        var missing = HasFile() ? null : _missing ?? CreateState();
        _missing = missing;
        return missing is null ? [] : [missing];
    }

    private bool HasFile()
    {
        string[] names = unit.Split('@') is [var template, _] ? [unit, $"{template}@.service"] : [unit];
        foreach (var path in names.SelectMany(name => Folders.Select(folder => Path.Join(root, folder, name))))
        {
            // A masked unit is a link to /dev/null, so an empty file counts as missing. A link that cannot be followed
            // for lack of access counts as present, because it may lead to a folder that the sandbox hides.
            if (FileFacts.TryRead(path, out var file, out var error)) return file.Size > 0;
            if (error == LibC.ErrorAccess && new FileInfo(path).Exists) return true;
        }

        return false;
    }

    private ComponentState CreateState()
    {
        var fault = NodeFaults.UnitMissing.Create(unit).With("name", Path.GetFileNameWithoutExtension(unit));
        return new ComponentState(Id, Id, Health.Create([fault], "", time.GetUtcNow()), [], null, null, null);
    }
}
