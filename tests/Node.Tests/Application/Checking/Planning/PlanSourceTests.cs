using System.Net;
using System.Net.Sockets;

namespace Weir.Node.Tests.Application.Checking.Planning;

[Trait("Kind", "Slow")]
public sealed class PlanSourceTests
{
    private const string Target = "targets = [{ __path__ = \"/a.log\", job = \"old\" }]";
    private const string FileLabels = "{filename=\"/a.log\", job=\"old\"}";
    private const string Constant = "labels = { job = \"old\" }";
    private const string Rules = "relabel_rules = discovery.relabel.r.rules\n";
    private const string SetJob = "rule {\n target_label = \"job\"\n replacement = \"old\"\n}\n";
    private const string CopyUnit =
        "rule {\n source_labels = [\"__journal__systemd_unit\"]\n target_label = \"unit\"\n}\n";
    private const string KeepPriority =
        "rule {\n source_labels = [\"__journal_priority\"]\n regex = \"[0-6]\"\n action = \"keep\"\n}\n";
    private const string Container = "host = \"unix:///missing\"\ntargets = [{ __meta_docker_container_id = \"c\" }]\n";
    private const string Pod = "client { api_server = \"http://127.0.0.1:1\" }\ntargets = [{ job = \"old\", "
        + "__pod_namespace__ = \"n\", __pod_name__ = \"p\", __pod_container_name__ = \"c\", __pod_uid__ = \"u\" }]";

    [Theory]
    [InlineData("kubernetes", Pod, "", "u/c", "{instance=\"n/p:c\", job=\"old\"}")]
    [InlineData("file", Target, "", "/a.log@0@1", FileLabels)]
    [InlineData("file", "targets = discovery.relabel.r.output", SetJob, "/a.log@0@1", FileLabels)]
    [InlineData("docker", Container + Constant, "", "c", "{job=\"old\"}")]
    [InlineData("docker", Container + Rules, SetJob, "c", "{job=\"old\"}")]
    [InlineData("journal", Rules + Constant, KeepPriority + CopyUnit, "", "{job=\"old\", unit=\"ssh\"}")]
    [InlineData("journal", Rules, CopyUnit + SetJob, "", "{job=\"old\", unit=\"ssh\"}")]
    [InlineData("syslog", $"listener {{\n address = \"127.0.0.1:1\"\n {Constant}\n}}", "", "", "{job=\"old\"}")]
    [InlineData("api", Constant, "", "", "{__tenant_id__=\"t\", job=\"old\", zone=\"a\"}")]
    public async Task A_job_that_is_renamed_at_the_source_is_reported(
        string kind, string arguments, string rules, string key, string labels)
    {
        var current = Configure(kind, arguments, rules);

        var report = await new PlanRig().Add($"loki.source.{kind}.s", key, labels, "line")
            .PlanAsync(current, current.Replace("\"old\"", "\"new\""));

        Assert.Empty(report.NotEvaluated);
        var label = Assert.Single(Assert.Single(report.Services).Labels);
        Assert.Equal(("job", "old", "new"), (label.Name, label.Removed.Single(), label.Added.Single()));
        Assert.Equal("label-changed", Assert.Single(report.Warnings).Code);
    }

    [Fact]
    public async Task A_source_rule_is_evaluated_if_its_field_can_be_recovered_and_listed_otherwise()
    {
        var rig = new PlanRig().Add("loki.source.journal.s", "", "{job=\"old\", unit=\"ssh\"}", "line");
        var keepUnit = KeepPriority.Replace("_priority", "__systemd_unit");

        var known = await rig.PlanAsync(Journal(""), Journal(keepUnit));
        var unknown = await rig.PlanAsync(Journal(""), Journal(KeepPriority));

        Assert.Equal(1, known.Services[0].NewlyDropped);
        Assert.Empty(unknown.Services);
        Assert.Empty(unknown.Warnings);
        Assert.Contains("relabel_rules", Assert.Single(unknown.NotEvaluated).Message);

        static string Journal(string more) => Configure("journal", Rules + Constant, CopyUnit + more);
    }

    [Theory]
    [InlineData("file", Target, "would read the files of loki.source.file.s again")]
    [InlineData("file", Target + "\ntail_from_end = true", "would skip")]
    [InlineData("file", Target + "\nlegacy_positions_file = \"/missing\"", null)]
    [InlineData("docker", Container, "container logs")]
    [InlineData("journal", Constant, "entries")]
    [InlineData("api", Constant, null)]
    public async Task Renaming_a_source_warns_if_its_destination_changes_too(
        string kind, string arguments, string? warning)
    {
        var current = Configure(kind, arguments);
        var renamed = current.Replace("\"s\"", "\"renamed\"");

        var same = await new PlanRig().PlanAsync(current, renamed);
        var report = await new PlanRig().PlanAsync(current, renamed.Replace("127.0.0.1:1/", "127.0.0.1:2/"));

        Assert.Empty(same.Warnings);
        Assert.Equal("", report.Hosts[0].Reason);
        if (warning is null) Assert.Empty(report.Warnings);
        else Assert.Contains(warning, Assert.Single(report.Warnings).Message);
    }

    [Theory]
    [InlineData(1, 2)]
    [InlineData(2, 2)]
    [InlineData(2, 1)]
    public async Task A_file_counts_once_for_each_source_that_reads_it(int before, int after)
    {
        var rig = new PlanRig().Add("loki.source.file.s", "/a.log@0@1", FileLabels, "line")
            .Add("loki.source.file.second", "/a.log@0@1", FileLabels, "line");

        var service = (await rig.PlanAsync(WithSources(before), WithSources(after))).Services[0];

        Assert.Equal((before, after), (service.Before.Lines, service.After.Lines));

        static string WithSources(int count) =>
            Configure("file", Target) + (count == 2 ? Source("file", "second", Target) : "");
    }

    [Fact]
    public async Task New_sources_and_metrics_are_listed_and_never_started()
    {
        using var server = new TcpListener(IPAddress.Loopback, 0);
        server.Start();
        var current = Configure("file", Target);
        var candidate = current + Source("file", "found", "targets = discovery.http.d.targets")
            + Source("syslog", "port", $"listener {{ address = \"{server.LocalEndpoint}\" }}") + $$"""
            discovery.http "d" { url = "http://{{server.LocalEndpoint}}" }
            prometheus.scrape "m" {
              targets    = [{ __address__ = "{{server.LocalEndpoint}}" }]
              forward_to = []
            }
            """;

        var report = await new PlanRig().Add("loki.source.file.s", "/a.log@0@1", FileLabels, "line")
            .PlanAsync(current, candidate.Replace("127.0.0.1:1/", $"{server.LocalEndpoint}/"));

        Assert.Equal(1, report.Services[0].After.Lines);
        Assert.Equal(
            ["loki.source.file.found:", "loki.source.syslog.port:", "metrics"],
            report.NotEvaluated.Select(one => one.Message.Split(' ')[0]).Order());
        Assert.False(server.Pending());
    }

    private static string Source(string kind, string name, string arguments) =>
        $"loki.source.{kind} \"{name}\" {{\n{arguments}\nforward_to = [loki.write.w.receiver]\n}}\n";

    private static string Configure(string kind, string arguments, string rules = "") => $$"""
        discovery.relabel "r" {
          targets = [{ __path__ = "/a.log" }]
          {{rules}}
        }
        loki.write "w" {
          endpoint { url = "http://127.0.0.1:1/loki/api/v1/push" }
        }
        {{Source(kind, "s", arguments)}}
        """;
}
