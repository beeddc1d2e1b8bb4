using System.Security.Cryptography;
using Weir.Node.Fleet.Cluster;
using Weir.Node.OperatingSystem;
using Weir.Node.OperatingSystem.Linux;
using Weir.Node.OperatingSystem.Terminal;
using Weir.Node.Watch.Alerting.Rules;
using Weir.Support;

namespace Weir.Node.Tests.Deployment;

/// <summary>Rules that depend on how the packages, Compose, Helm and Ansible set Weir up.</summary>
public sealed class PlatformSettingTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-platform-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact]
    [Provokes("fleet.writer_build_missing")]
    public void A_writer_has_a_problem_while_its_binary_is_missing()
    {
        var check = new WriterBuildCheck($"{_folder}/weir", new ManualTime());
        Assert.Equal("fleet.writer_build_missing", Assert.Single(check.Check()).Health.Faults[0].Code);

        File.WriteAllText($"{_folder}/weir", "");

        Assert.Empty(check.Check());
    }

    [Fact]
    [Provokes("alert.secret_missing")]
    public void The_unexpanded_reference_of_the_chart_is_a_missing_Secret()
    {
        var template = File.ReadAllText($"{Repository.Root}/deploy/helm/weir/templates/_pod.tpl");
        var value = template.Split("WEIR_NOTIFY_URL, value: ")[1].Split('}')[0];

        var settings = new AlertSettings(null, name => name == WeirVariables.NotifyUrl ? value : null, null);

        Assert.Equal("alert.secret_missing", Assert.Single(settings.InvalidReceivers).Code);
    }

    [Theory]
    [Provokes("alert.url_missing")]
    [InlineData(null, "problems", "alert.url_missing")]
    [InlineData("", "problems", null)]
    [InlineData(null, null, null)]
    public void Notifications_that_lack_only_their_URL_are_a_problem(string? url, string? topics, string? code)
    {
        var variables = new Dictionary<string, string?>
        {
            [WeirVariables.NotifyUrl] = url, [WeirVariables.NotifyOn] = topics, [WeirVariables.NotifyType] = "ntfy",
        };

        var settings = new AlertSettings(null, name => variables.GetValueOrDefault(name), null);

        Assert.Equal(code, settings.Faults.SingleOrDefault()?.Code);
    }

    [Theory]
    [InlineData("--store.copy", "HISTORY", "30", "HISTORY=30")]
    [InlineData("--store.max-bytes", "HISTORY_SIZE", "30", "HISTORY_SIZE=30")]
    [InlineData("--store.copy", "HISTORY", "7d", "--store.copy 30")]
    public void A_flag_is_named_after_the_variable_from_which_Compose_filled_it_in(
        string flag, string variable, string value, string shown)
    {
        var compose = File.ReadAllText($"{Repository.Root}/deploy/compose/standalone/compose.yaml");

        Assert.Contains($"{flag}=${{{variable}:", compose, StringComparison.Ordinal);
        Assert.Equal(shown, WrittenSetting.Find(flag, "30", name => name == variable ? value : null).ToString());
    }

    [Fact]
    public void The_time_zone_of_a_mounted_host_comes_from_its_link_or_else_from_its_file()
    {
        Assert.Null(HostTimeZone.Read(_folder));

        Directory.CreateDirectory($"{_folder}/etc");
        File.WriteAllText($"{_folder}/etc/timezone", "Asia/Tokyo\n");
        Assert.Equal("Asia/Tokyo", HostTimeZone.Read(_folder)?.Id);

        File.CreateSymbolicLink($"{_folder}/etc/localtime", "../usr/share/zoneinfo/Europe/Berlin");
        Assert.Equal("Europe/Berlin", HostTimeZone.Read(_folder)?.Id);
    }

    [Fact]
    public void The_Ansible_role_has_the_checksum_of_the_example_template()
    {
        var hash = SHA256.HashData(File.ReadAllBytes($"{Repository.Root}/deploy/ansible/configs/default.alloy.j2"));

        Assert.Contains(
            $"  - {Convert.ToHexStringLower(hash)}",
            File.ReadAllLines($"{Repository.Root}/deploy/ansible/roles/weir/vars/main.yml"));
    }
}
