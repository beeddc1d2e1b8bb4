using System.Globalization;
using Weir.Routing.Foundation.Text;

namespace Weir.Routing.Foundation.Faults;

/// <summary>The steps of remedies that depend on the <see cref="Installation"/>. A remedy's template inserts a step
/// with a placeholder such as <c>{step_restart}</c>. If the installation is unknown, the step is worded so that it is
/// true for every kind of installation.</summary>
internal static class InstallationSteps
{
    public const string Prefix = "step_";

    /// <summary>The lowest limit of open files that a remedy suggests. It is that of the packaged service.</summary>
    private const long OpenFilesMin = 65_536;

    private const int ShortIdLength = 12;

    public static string Find(string name, Fault fault)
    {
        var node = Installation.Read(fault);
        return name switch
        {
            "step_restart" => Restart(node),
            "step_apply_variables" => ApplyVariables(node),
            "step_apply_flags" => ApplyFlags(node),
            "step_grant" => Grant(node, fault.Kind.Privilege!),
            "step_join_docker" => JoinGroup(node, fault, "docker"),
            "step_join_journal" => JoinGroup(node, fault, "systemd-journal"),
            "step_user" => node.User.Length > 0 ? $"the user {node.User}" : "the user that runs weir",
            "step_join_readers" => JoinReaders(node, fault),
            "step_read_all" => GrantReadAll(node),
            "step_find_exit" => FindExit(node),
            "step_raise_open_files" => RaiseOpenFiles(node, fault["limit"]),
            "step_move_storage" => MoveStorage(node, fault.Subject, fault["durable"]),
            "step_delete_files" => DeleteFiles(node, fault.Subject, fault["files"]),
            _ => throw new ArgumentException($"there is no step {name}", nameof(name)),
        };
    }

    public static string Grant(Installation node, Privilege privilege)
    {
        if (node.HasUnit) return $"run `{GetInstallCommand(node, privilege)} && {node.RestartCommand}`";
        if (node.Kind == InstallationKind.Unknown) return $"under systemd, {Grant(Installation.Package, privilege)}";
        if (privilege == Privilege.HostTmp) return "set PrivateTmp=no in the unit that starts Weir";
        return node.IsInContainer ? $"recreate Weir's container with {privilege.Compose}"
            : $"start Weir with {privilege.Capabilities}, or as root";
    }

    /// <returns>The command that grants a privilege to a unit from its next start on.</returns>
    public static string GetInstallCommand(Installation node, Privilege privilege)
    {
        var file = ShellWord.Quote($"{node.DropIns}/{privilege.DropIn}");
        return $"sudo install -Dm644 -t {ShellWord.Quote(node.DropInFolder)} {file} && {Installation.ReloadCommand}";
    }

    /// <summary>Returns the command that runs another one as root on the node's storage, even if the node cannot
    /// start.</summary>
    /// <param name="container">The id of the node's container; "" if it is unknown.</param>
    public static string RunAsRoot(Installation node, string command, string container)
    {
        if (node.Kind == InstallationKind.Pod) return command;
        if (node.Kind != InstallationKind.Container) return $"sudo {command}";
        // The volumes have these paths only in a container. Weir's own image is the one that is certainly there.
        var id = container.Length > 0 ? FaultText.Cut(container, ShortIdLength) : "CONTAINER";
        var image = $"$({node.Engine} inspect -f '{{{{.Image}}}}' {id})";
        return $"{node.Engine} run --rm --user 0 --volumes-from {id} --entrypoint= {image} {command}";
    }

    private static string Restart(Installation node) =>
        node.HasUnit ? $"restart Weir with `{node.RestartCommand}`" : "restart Weir";

    private static string AddSetting(Installation node, string setting) =>
        $"add the lines `[Service]` and `{setting}` with `sudo systemctl edit {ShellWord.Quote(node.Unit)}`, and "
        + Restart(node);

    /// <summary>Returns the remedy step that applies a changed environment variable.</summary>
    private static string ApplyVariables(Installation node)
    {
        // Restart weir.service even if Weir runs in Promtail's or Alloy's unit, because starting it passes the
        // environment file to that unit.
        if (node.EnvironmentFile.Length > 0)
            return $"run `{Installation.Package.RestartCommand}` to apply {node.EnvironmentFile}";
        return Redefine(node);
    }

    /// <summary>Returns the remedy step that applies a changed flag.</summary>
    private static string ApplyFlags(Installation node) =>
        node.HasUnit ? $"{Redefine(node)} (the flags are in {node.FlagsPlace})" : Redefine(node);

    /// <summary>Returns the remedy step that restarts Weir with its new definition. A plain restart would keep the old
    /// definition of the unit or the container.</summary>
    private static string Redefine(Installation node)
    {
        if (node.HasUnit) return $"run `{node.ReloadAndRestartCommand}`";
        return node.Kind == InstallationKind.Container ? "recreate Weir's container" : "restart Weir";
    }

    /// <param name="usual">The group to name if the fault has no <c>group</c> fact.</param>
    private static string JoinGroup(Installation node, Fault fault, string usual)
    {
        var group = fault["group"].Length > 0 ? fault["group"] : usual;
        var id = fault["gid"];
        if (node.HasUnit && node.User.Length > 0)
        {
            var join = $"sudo usermod -aG {ShellWord.Quote(group)} {ShellWord.Quote(node.User)}";
            return $"add Weir's user to the {group} group with `{join} && {node.RestartCommand}`";
        }

        if (node.HasUnit) return AddSetting(node, $"SupplementaryGroups={group}");
        var flag = id.Length > 0 ? $"--group-add {id}" : $"--group-add and the ID of the host's {group} group";
        if (node.Kind == InstallationKind.Container)
            return $"recreate Weir's container with {flag} (in Compose, group_add)";
        return $"add Weir's user to the {group} group (usermod -aG {group} USER, or for a container {flag}), and "
            + "restart Weir";
    }

    /// <returns>"" unless the fault names a group that has access, and that the node can join.</returns>
    private static string JoinReaders(Installation node, Fault fault)
    {
        // A container joins a group by its ID, and a user by its name.
        var group = fault[node.IsInContainer ? "gid" : "group"];
        if (group.Length == 0) return "";
        return node.Kind == InstallationKind.Pod
            ? $"add the group {group} {FaultText.AddPodGroup}" : JoinGroup(node, fault, group);
    }

    /// <returns>The step that lets Weir read every file, for a systemd unit or a container. Other installations have
    /// no single step for that, and get "".</returns>
    private static string GrantReadAll(Installation node) =>
        node.HasUnit || node.Kind == InstallationKind.Container ? Grant(node, Privilege.ReadAll) : "";

    private static string FindExit(Installation node)
    {
        if (node.HasUnit) return $"`sudo journalctl -u {ShellWord.Quote(node.Unit)}`";
        return node.Kind switch
        {
            InstallationKind.Container => $"the output of `{node.Engine} inspect` for Weir's container",
            InstallationKind.Pod => "the output of `kubectl describe pod` for Weir's pod",
            _ => "the log of the service manager or container engine that starts Weir",
        };
    }

    /// <param name="limit">The current limit; "" if the fault does not have it.</param>
    private static string RaiseOpenFiles(Installation node, string limit)
    {
        var current = int.TryParse(limit, CultureInfo.InvariantCulture, out var number) ? number : OpenFilesMin;
        var raised = Math.Max(OpenFilesMin, 2 * current);
        if (node.HasUnit) return AddSetting(node, $"LimitNOFILE={raised}");
        return node.Kind == InstallationKind.Container
            ? $"recreate Weir's container with --ulimit nofile={raised} (in Compose, ulimits)"
            : "raise the limit of open files (ulimit -n)";
    }

    /// <param name="files">Names and globs in the folder.</param>
    private static string DeleteFiles(Installation node, string folder, string files)
    {
        var script = $"cd {ShellWord.Quote(folder)} && rm -f {files}";
        // The storage is closed to other users, so root's shell has to enter it and expand the globs.
        return node.IsInContainer ? $"run `{script}` in Weir's container"
            : $"run `sudo sh -c {ShellWord.Quote(script)}`";
    }

    /// <returns>"" if there is no folder to move the storage to.</returns>
    private static string MoveStorage(Installation node, string from, string to)
    {
        if (to.Length == 0) return "";
        var move = $"mv -T {ShellWord.Quote(from)} {ShellWord.Quote(to)}";
        if (!node.HasUnit) return $"stop Weir, run `{move}`, and start Weir again";
        var unit = ShellWord.Quote(node.Unit);
        return $"run `sudo systemctl stop {unit} && sudo {move} && sudo systemctl start {unit}`";
    }
}
