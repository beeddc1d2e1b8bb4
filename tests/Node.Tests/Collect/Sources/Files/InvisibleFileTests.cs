using Weir.Node.OperatingSystem.Linux;
using Weir.Routing.Pipeline.Components;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Files;

public sealed class InvisibleFileTests
{
    private const string Hidden = "/var/tmp/weir-absent";

    private static readonly PrivateTmp Sandbox = new(
    [
        "1 0 8:1 /var/tmp/shared /var/tmp/shared ro - ext4 /dev/sda1 rw",
        "2 0 8:1 /var/tmp/systemd-private-1-weir.service-a/tmp /var/tmp rw - ext4 /dev/sda1 rw",
    ]);

    [Theory]
    [InlineData("/var/tmp/app/*.log", true)]
    [InlineData("/var/tmp/shared/*.log", false)]
    [InlineData("/var/tmpfiles/a.log", false)]
    [InlineData("", false)]
    public void The_innermost_mount_decides_whether_a_path_is_hidden(string path, bool isHidden) =>
        Assert.Equal(isHidden, Sandbox.Hides(path));

    [Fact]
    [Provokes("file.hidden")]
    public async Task A_hidden_glob_is_a_problem_beside_one_that_matches()
    {
        await using var files = new FileSourceFixture { PrivateTmp = Sandbox };
        files.Options = files.Options with { FileMatch = new() { Enabled = true } };
        files.Write("a.log", "one\n");

        await files.StartAsync("*.log", $"{Hidden}/*.log");

        await files.Receiver.UntilLineAsync("one");
        await files.Host.UntilCodesAsync("file.hidden");
    }

    [Fact]
    [Provokes("file.positions_hidden")]
    public async Task Hidden_legacy_positions_are_a_warning_at_the_first_start_only()
    {
        await using var files = new FileSourceFixture { PrivateTmp = Sandbox };
        files.Options = files.Options with { LegacyPositionsFile = Hidden };
        files.Write("a.log", "one\n");
        await files.StartAsync("a.log");
        await files.UntilDurableAsync("a.log", 4);
        await files.Host.UntilCodesAsync("file.positions_hidden");
        await files.KillAsync();

        files.Write("b.log", "two\n");
        await files.StartAsync("a.log", "b.log");

        await files.Receiver.UntilLineAsync("two");
        await files.UntilHealthAsync(HealthState.Healthy, "2 files");
    }

    [Fact]
    [Provokes("file.broken_link")]
    public async Task A_broken_link_is_reported_only_while_no_file_matches()
    {
        await using var files = new FileSourceFixture();
        files.Options = files.Options with { FileMatch = new() { Enabled = true } };
        File.CreateSymbolicLink(files.PathOf("pod.log"), files.PathOf("unmounted/0.log"));
        await files.StartAsync("*.log");
        Assert.Equal(files.PathOf("pod.log"), (await files.UntilFaultAsync("file.broken_link")).Subject);

        files.Write("a.log", "one\n");

        await files.UntilHealthAsync(HealthState.Healthy, "1 file");
    }
}
