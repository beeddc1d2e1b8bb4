using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Foundation.Faults;

/// <summary>The ways in which a node's process can be started. The names are sent between nodes.</summary>
internal enum InstallationKind
{
    /// <summary>The fault does not name its installation.</summary>
    Unknown,

    /// <summary>A terminal, a script, or a supervisor that Weir does not recognize.</summary>
    Manual,

    /// <summary>The packaged systemd unit, <c>weir.service</c>.</summary>
    Package,

    /// <summary>The unit of Promtail or Alloy, after <c>weir takeover</c>.</summary>
    TakenOver,

    /// <summary>Any other unit of the system whose main process is Weir.</summary>
    OtherUnit,

    Container,
    Pod,
}

/// <summary>How a node runs. Remedies get their unit, drop-in folder, environment file and restart command from here.
/// A fault carries it as facts, so that the remedy is also right on the node that shows it.</summary>
internal sealed record Installation(InstallationKind Kind)
{
    public const string PackagedEnvironmentFile = "/etc/weir/environment";
    public const string PackagedDropIns = "/usr/share/weir/systemd";

    /// <summary>The folder for the systemd units and drop-ins that an administrator adds.</summary>
    public const string UnitFolder = "/etc/systemd/system";

    /// <summary>The drop-in that marks a unit as taken over.</summary>
    public const string TakeoverDropIn = "weir.conf";

    /// <summary>The file beside <see cref="TakeoverDropIn"/> that holds the variables which the takeover copied from
    /// the packaged environment file.</summary>
    public const string TakeoverVariables = "weir.env";

    public const string ReloadCommand = "sudo systemctl daemon-reload";

    private const string KindFact = "runs_as", UnitFact = "service_unit", UserFact = "service_user";
    private const string FileFact = "environment_file", DropInsFact = "drop_ins", PodmanFact = "in_podman";

    public static Installation Unknown { get; } = new(InstallationKind.Unknown);

    public static Installation Package { get; } = new(InstallationKind.Package)
    {
        Unit = "weir", User = "weir", EnvironmentFile = PackagedEnvironmentFile,
    };

    /// <summary>The name of the service without <c>.service</c>; "" outside systemd.</summary>
    public string Unit { get; init; } = "";

    /// <summary>The user of the process; "" unless it is in <c>/etc/passwd</c>.</summary>
    public string User { get; init; } = "";

    /// <summary>The file that has the node's variables; "" if Weir does not know of one.</summary>
    public string EnvironmentFile { get; init; } = "";

    /// <summary>The folder with the drop-ins that grant privileges. With a tarball, it can be anywhere.</summary>
    public string DropIns { get; init; } = PackagedDropIns;

    /// <summary>The command of the container engine.</summary>
    public string Engine => IsPodman ? "podman" : "docker";

    public bool IsPodman { get; init; }

    public bool HasUnit => Unit.Length > 0;

    public bool IsInContainer => Kind is InstallationKind.Container or InstallationKind.Pod;

    public string DropInFolder => $"{UnitFolder}/{Unit}.service.d";

    public string RestartCommand => $"sudo systemctl restart {ShellWord.Quote(Unit)}";

    /// <summary>The command that restarts the unit and also applies edits of the unit or its drop-ins.</summary>
    public string ReloadAndRestartCommand => $"{ReloadCommand} && {RestartCommand}";

    /// <summary>Describes where the flags of <c>weir run</c> are set; "" if Weir does not know.</summary>
    public string FlagsPlace => Kind switch
    {
        InstallationKind.Package => $"WEIR_OPTIONS in {PackagedEnvironmentFile}",
        InstallationKind.TakenOver => $"ExecStart in {DropInFolder}/{TakeoverDropIn}",
        InstallationKind.OtherUnit => $"ExecStart of {Unit}.service",
        _ => "",
    };

    /// <returns>The installation of the node that has the fault.</returns>
    public static Installation Read(Fault fault)
    {
        if (!Enum.TryParse<InstallationKind>(fault[KindFact], out var kind)) kind = InstallationKind.Unknown;
        return new Installation(kind)
        {
            Unit = fault[UnitFact],
            User = fault[UserFact],
            IsPodman = fault[PodmanFact].Length > 0,
            EnvironmentFile = fault[FileFact],
            DropIns = fault[DropInsFact].Length > 0 ? fault[DropInsFact] : PackagedDropIns,
        };
    }

    /// <summary>Adds the facts of this installation to one of this node's faults, so that its remedy fits. A fault that
    /// already has them is unchanged.</summary>
    public Fault Fit(Fault fault)
    {
        if (!fault.Kind.DependsOnInstallation || fault[KindFact].Length > 0) return fault;
        return fault.With(KindFact, Kind.ToString())
            .With(Fault.InPod, Kind == InstallationKind.Pod)
            .With(PodmanFact, IsPodman)
            .With(UnitFact, Unit)
            .With(UserFact, HasUnit ? User : null)
            .With(FileFact, EnvironmentFile)
            .With(DropInsFact, DropIns == PackagedDropIns ? null : DropIns);
    }
}
