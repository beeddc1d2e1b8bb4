using Weir.Node.OperatingSystem.LocalService;

namespace Weir.Node.Tests.OperatingSystem.LocalService;

/// <summary>Every value contains "plum", which no text may show.</summary>
public sealed class UnitEnvironmentTests : IDisposable
{
    private const string ReadsFile = "EnvironmentFiles=/etc/weir/environment (ignore_errors=yes)";

    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("weir-unit-");

    public void Dispose() => _root.Delete(recursive: true);

    [Theory]
    [InlineData("WEIR_OPTIONS=plum1", "WEIR_OPTIONS=plum2", "WEIR_OPTIONS")]
    [InlineData("\"PASSWORD=plum 1\"", "PASSWORD=", "PASSWORD")]
    [InlineData("A=plum", "A=plum", null)]
    [InlineData("A=", "A=plum", null)]
    [InlineData("A=plum1", "B=plum2", null)]
    [InlineData("", "A=plum1\nA=plum2", null)]
    public void A_variable_of_the_unit_loses_to_the_file(string setting, string file, string? name)
    {
        Write(UnitEnvironment.PackagedFile, file);

        var found = Find($"Id=weir.service\nActiveState=inactive\nEnvironment={setting}\n{ReadsFile}");

        AssertNames(found, IdleReason.Overridden, name);
    }

    [Fact]
    public void A_variable_loses_to_a_later_file()
    {
        Write(UnitEnvironment.PackagedFile, "WEIR_TOKEN=plum1");
        Write("/etc/weir/takeover.env", "WEIR_TOKEN=plum2");

        var found = Find($"Id=weir.service\n{ReadsFile}\nEnvironmentFiles=/etc/weir/takeover.env (ignore_errors=no)");

        AssertNames(found, IdleReason.Overridden, "WEIR_TOKEN");
    }

    [Fact]
    public void The_file_of_another_program_may_replace_the_defaults_of_its_unit()
    {
        Write("/etc/default/alloy", "ARGS=plum2");

        Assert.Empty(Find("Id=alloy.service\nEnvironment=ARGS=plum1\nEnvironmentFiles=/etc/default/alloy"));
    }

    [Theory]
    [InlineData("WEIR_NOTIFY_URL=plum1", "WEIR_NOTIFY_URL=plum2", "WEIR_NOTIFY_URL")]
    [InlineData("", "PASSWORD=plum", "PASSWORD")]
    [InlineData("WEIR_TOKEN=plum", "#WEIR_TOKEN=plum", "WEIR_TOKEN")]
    [InlineData("A=plum 1", "# a new comment\nA='plum 1'\nB=", null)]
    [InlineData("WEIR_HANDED_OVER=1", "", null)]
    [InlineData("WEIR_NODE_NAME=plum", "", null)]
    [InlineData("", "plumQmFzZTY0==", null)]
    public void A_change_since_the_start_needs_a_restart(string running, string file, string? name)
    {
        Write("/proc/7/environ", $"PATH=/bin\0{running}\0");
        Write(UnitEnvironment.PackagedFile, file);

        var found = Find(
            $"Id=weir.service\nActiveState=active\nMainPID=7\nExecStart=env WEIR_NODE_NAME=plum weir\n{ReadsFile}");

        AssertNames(found, IdleReason.NeedsRestart, name);
    }

    [Theory]
    [InlineData("WEIR_NOTIFY_URL=plum", "", true, "WEIR_NOTIFY_URL")]
    [InlineData("WEIR_OPTIONS=--store.copy=plum", ReadsFile, true, "WEIR_OPTIONS")]
    [InlineData("WEIR_NOTIFY_URL=plum", ReadsFile, true, null)]
    [InlineData("WEIR_NOTIFY_URL=plum", "", false, null)]
    [InlineData("WEIR_OPTIONS=--store.enabled", "", true, null)]
    public void A_unit_that_was_taken_over_may_not_read_a_setting(string file, string shown, bool isAlone, string? name)
    {
        Write(UnitEnvironment.PackagedFile, file);

        AssertNames(Find($"Id=promtail.service\n{shown}", isAlone), IdleReason.NotRead, name);
    }

    [Theory]
    [InlineData("WEIR_NOTIFY_URL=plum", null)]
    [InlineData("WEIR_NOTIFY_URL=plum\nWEIR_TOKEN=plum", "WEIR_TOKEN")]
    [InlineData("WEIR_NOTIFY_URL=plum2", "WEIR_NOTIFY_URL")]
    [InlineData("#WEIR_NOTIFY_URL=plum", "WEIR_NOTIFY_URL")]
    public void The_copy_of_a_takeover_is_compared_with_the_file(string file, string? name)
    {
        const string Copy = "/etc/systemd/system/promtail.service.d/weir.env";
        Write(Copy, "WEIR_NOTIFY_URL=plum");
        Write(UnitEnvironment.PackagedFile, file);

        AssertNames(Find($"Id=promtail.service\nEnvironmentFiles={Copy}"), IdleReason.NotRead, name);
    }

    [Theory]
    [InlineData(false, "restart weir`")]
    [InlineData(true, "restart promtail`")]
    public void No_remedy_starts_a_packaged_service_that_is_in_use(bool isInUse, string command)
    {
        Write(UnitEnvironment.PackagedFile, "WEIR_TOKEN=plum");
        var environment = new UnitEnvironment(new("Id=promtail.service"), _root.FullName) { IsPackagedInUse = isInUse };

        Assert.EndsWith(command, environment.FindUnread().Single().Remedy, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("WEIR_NOTIFY_URL=plum2", false, true)]
    [InlineData("", false, true)]
    [InlineData("PASSWORD=plum", false, true)]
    [InlineData("WEIR_NOTIFY_URL=plum1\nPASSWORD=plum", false, false)]
    [InlineData("WEIR_NOTIFY_URL=plum2", true, false)]
    public void A_replaced_or_removed_webhook_misdirects_notifications(string file, bool isInUse, bool expected)
    {
        const string Copy = "/etc/systemd/system/alloy.service.d/weir.env";
        Write(Copy, "WEIR_NOTIFY_URL=plum1");
        Write(UnitEnvironment.PackagedFile, file);
        var unit = new ServiceUnit($"Id=alloy.service\nEnvironmentFiles={Copy}");

        var found = new UnitEnvironment(unit, _root.FullName) { IsPackagedInUse = isInUse }.FindIdleSettings(true);

        Assert.Equal(expected, found.Exists(setting => setting.MisdirectsNotifications));
    }

    private static void AssertNames(List<IdleSetting> found, IdleReason reason, string? name)
    {
        Assert.Equal(name is null ? [] : [reason], found.Select(setting => setting.Reason));
        Assert.All(found, setting => Assert.Contains(name!, setting.Cause, StringComparison.Ordinal));
        Assert.DoesNotContain("plum", string.Concat(found), StringComparison.Ordinal);
    }

    private List<IdleSetting> Find(string shown, bool isAlone = true) =>
        new UnitEnvironment(new ServiceUnit(shown), _root.FullName).FindIdleSettings(isAlone);

    private void Write(string path, string text)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(_root.FullName + path)!);
        File.WriteAllText(_root.FullName + path, text);
    }
}
