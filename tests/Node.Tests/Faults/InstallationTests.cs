using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Tests.Faults;

/// <summary><c>deploy/package/tests/remedies.py</c> runs the commands.</summary>
public sealed class InstallationTests : IDisposable
{
    private const string Systemd = "run/systemd/system/a", Taken = "etc/systemd/system/alloy.service.d/weir.conf";

    /// <summary>These arise only under systemd.</summary>
    private static readonly FaultKind[] NeedSystemd =
        [FileFaults.Hidden, FileFaults.PositionsHidden, NodeFaults.UnitMissing];

    private static readonly Installation TakenOver = new(InstallationKind.TakenOver) { Unit = "alloy", User = "agent" };

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("weir-installation-");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("0::/system.slice/weir.service", Systemd, "", "Package weir")]
    [InlineData("0::/system.slice/weir.service", $"{Systemd} .dockerenv", "KUBERNETES_SERVICE_HOST", "Package weir")]
    [InlineData("0::/system.slice/alloy.service", $"{Systemd} {Taken}", "", "TakenOver alloy")]
    [InlineData("2:cpu:/\n1:name=systemd:/a.slice/alloy.service\n0::/", $"{Systemd} {Taken}", "", "TakenOver alloy")]
    [InlineData("0::/system.slice/logs@eu.service", Systemd, "SYSTEMD_EXEC_PID", "OtherUnit logs@eu")]
    [InlineData("0::/system.slice/cron.service", Systemd, "", "Manual ")]
    [InlineData("0::/user.slice/user@1000.service/app.slice/weir.service", Systemd, "SYSTEMD_EXEC_PID", "Manual ")]
    [InlineData("0::/user.slice/session-1.scope", $"{Systemd} {Taken} .dockerenv", "", "Manual ")]
    [InlineData("0::/", ".dockerenv", "", "Container ")]
    [InlineData("0::/system.slice/weir.service", "run/.containerenv", "", "Container ")]
    [InlineData("0::/", ".dockerenv", "KUBERNETES_SERVICE_HOST", "Pod ")]
    public void A_process_knows_how_it_runs(string groups, string files, string variable, string expected)
    {
        Write("proc/self/cgroup", groups + "\n");
        foreach (var file in files.Split(' ')) Write(file, "");

        var found = OwnInstallation.Find(_root.FullName, name => name == variable ? $"{Environment.ProcessId}" : null);

        Assert.Equal(expected, $"{found.Kind} {found.Unit}");
    }

    [Theory]
    [InlineData("ExecStart=weir", "sudo systemctl restart alloy`")]
    [InlineData("EnvironmentFile=-/etc/weir/environment", "`sudo systemctl restart weir`")]
    [InlineData("EnvironmentFile=-/etc/systemd/system/alloy.service.d/weir.env", "`sudo systemctl restart weir`")]
    public void After_a_takeover_variables_are_applied_where_the_unit_gets_them(string line, string command)
    {
        Write("proc/self/cgroup", "0::/system.slice/alloy.service\n");
        Write(Systemd, "");
        Write(Taken, $"[Service]\n{line}\n");

        var node = OwnInstallation.Find(_root.FullName, _ => null);

        Assert.Contains(command, Receive(node, NotificationFaults.UrlMissing));
    }

    [Fact]
    public void No_remedy_for_a_unit_that_was_taken_over_concerns_the_packaged_one() => Assert.All(
        FaultCatalogue.All,
        kind => Assert.DoesNotMatch(@"weir\.service|(restart|-u|edit) weir|USER", Receive(TakenOver, kind)));

    [Theory]
    [InlineData("exporter.processes_denied", "-t /etc/systemd/system/alloy.service.d /usr/share/weir/systemd/")]
    [InlineData("docker.socket_denied", "`sudo usermod -aG docker agent && sudo systemctl restart alloy`")]
    [InlineData("node.crash_loop", "`sudo journalctl -u alloy`")]
    public void Another_node_prints_the_commands_for_the_affected_one(string code, string command) =>
        Assert.Contains(command, Receive(TakenOver, FaultCatalogue.Find(code)!));

    [Theory]
    [InlineData("Pod", "systemctl|journalctl -u|usermod|--group-add|cap_add|docker (run|compose|inspect)")]
    [InlineData("Container", "systemctl|journalctl -u|usermod|securityContext")]
    [InlineData("Manual", "systemctl|journalctl -u|securityContext")]
    public void No_remedy_needs_what_the_node_lacks(string kind, string foreign)
    {
        var node = new Installation(Enum.Parse<InstallationKind>(kind));

        Assert.All(FaultCatalogue.All.Except(NeedSystemd), fault => Assert.DoesNotMatch(foreign, Receive(node, fault)));
    }

    [Fact]
    public void A_fault_without_an_installation_has_the_remedy_for_systemd() => Assert.Contains(
        "under systemd, run `sudo install -Dm644 -t /etc/systemd/system/weir.service.d ",
        ExporterFaults.ProcessesDenied.Create().Remedy);

    [Theory]
    [InlineData("TakenOver", "app", "7", "`sudo usermod -aG app agent && sudo systemctl restart alloy`")]
    [InlineData("TakenOver", "", "7", "/read-all.conf && ")]
    [InlineData("TakenOver", "", "", "the user agent ")]
    [InlineData("Container", "", "7", "--group-add 7 ")]
    [InlineData("Container", "", "", "`user: root`")]
    [InlineData("Pod", "", "7", "the group 7 to supplementalGroups")]
    public void A_denied_log_names_the_least_access_that_is_enough(string kind, string group, string id, string part)
    {
        var node = kind == "TakenOver" ? TakenOver : new Installation(Enum.Parse<InstallationKind>(kind));

        foreach (var denial in new[] { FileFaults.Denied, FileFaults.FolderUnreadable, FileFaults.Skipped })
        {
            var remedy = node.Fit(denial.Create("/a").With("group", group).With("gid", id)).Remedy;

            Assert.Contains(part, remedy);
            Assert.Equal(part.Contains("read-all") || part.Contains("the user"), remedy.Contains("read-all.conf"));
        }
    }

    [Theory]
    [InlineData(1024, "`LimitNOFILE=65536`")]
    [InlineData(65536, "`LimitNOFILE=131072`")]
    public void A_shortage_of_descriptors_names_a_higher_limit(int limit, string line) =>
        Assert.Contains(line, TakenOver.Fit(FileFaults.NoDescriptors.Create().With("limit", limit)).Remedy);

    [Theory]
    [InlineData("Package", "`sudo sh -c 'cd /spool && rm -f a b*'`")]
    [InlineData("Container", "`cd /spool && rm -f a b*`")]
    public void Files_in_the_storage_are_deleted_by_a_shell_that_may_enter_it(string kind, string command)
    {
        var node = new Installation(Enum.Parse<InstallationKind>(kind));

        Assert.Contains(command, node.Fit(BrokerFaults.Abandoned.Create("/spool").With("files", "a b*")).Remedy);
    }

    [Theory]
    [InlineData("Package", "sudo chown")]
    [InlineData("Container", "docker run --rm --user 0 --volumes-from 0123456789ab --entrypoint= "
        + "$(docker inspect -f '{{.Image}}' 0123456789ab) chown")]
    public void The_owner_of_the_storage_can_be_changed_while_the_node_is_down(string kind, string command)
    {
        var node = new Installation(Enum.Parse<InstallationKind>(kind));

        Assert.Equal(command, InstallationSteps.RunAsRoot(node, "chown", "0123456789abcdef"));
    }

    private static string Receive(Installation sender, FaultKind kind) =>
        FaultMessages.Read(FaultMessages.Write(sender.Fit(kind.Create("a").With("durable", "b")))).Remedy;

    private void Write(string name, string text)
    {
        var path = Path.Join(_root.FullName, name);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        File.WriteAllText(path, text);
    }
}
