using System.Globalization;
using Weir.Routing.Configuration.Promtail;

namespace Weir.Routing.Tests.Configuration.Promtail;

/// <summary>Whatever a file says stands in what it is converted to, or is named as left out.</summary>
public sealed class LossTests
{
    private const string Client = "clients: [{url: 'http://loki/loki/api/v1/push'}]\n";

    private static readonly Dictionary<string, IReadOnlyList<Field>> Sections = DiscoveryFields.OfFiles
        .ToDictionary(known => known.Field, known => known.Fields)
        .Concat(new Dictionary<string, IReadOnlyList<Field>>
        {
            ["docker_sd_configs"] = DiscoveryFields.Docker, ["journal"] = SourceFields.Journal,
            ["syslog"] = SourceFields.Syslog, ["loki_push_api"] = SourceFields.Push,
            ["windows_events"] = SourceFields.WindowsEvents, ["kafka"] = SourceFields.Kafka,
            ["gelf"] = SourceFields.Gelf, ["cloudflare"] = SourceFields.Cloudflare,
            ["heroku_drain"] = SourceFields.Heroku, ["azure_event_hubs"] = SourceFields.AzureEventHubs,
        })
        .ToDictionary(pair => pair.Key, pair => pair.Value);

    public static TheoryData<string> Names => [.. Sections.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public void Every_text_of_a_section_is_carried_over_or_named(string name)
    {
        var leaves = new List<(string Field, string Text)>();
        var map = Map(Sections[name], leaves);
        var isList = name.EndsWith("_configs", StringComparison.Ordinal);

        var (result, found) = Converting.File(
            $"{Client}scrape_configs:\n- job_name: j\n  {name}: {(isList ? $"[{map}]" : map)}\n");

        Assert.All(leaves, leaf => Assert.True(
            result!.AlloyText.Contains(leaf.Text, StringComparison.Ordinal)
            || found.Items.Any(item => item.Message.Contains(leaf.Field, StringComparison.Ordinal)),
            $"{name}: {leaf.Field} = {leaf.Text} is lost\n{result.AlloyText}"));
    }

    [Theory]
    [InlineData("static_configs")]
    [InlineData("file_sd_configs")]
    [InlineData("docker_sd_configs")]
    public void A_job_with_an_empty_list_of_targets_loads_with_a_warning(string field)
    {
        var (result, found) = Converting.File(
            $"{Client}scrape_configs:\n- {{job_name: j, {field}: [], pipeline_stages: [{{cri: {{}}}}]}}\n"
            + "- {job_name: k, journal: {}}");

        Assert.False(found.HasErrors);
        Assert.Contains(field, Assert.Single(found.Items).Message, StringComparison.Ordinal);
        Assert.Contains("loki.source.journal", result!.AlloyText, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("consul_sd_configs: [{server: c, token_file: hunter2}]",
        "unknown field \"token_file\" in consul_sd_configs")]
    [InlineData("foo_sd_configs: [{password: hunter2}]", "unknown field \"foo_sd_configs\" in scrape_configs")]
    [InlineData("relabel_configs: [{target_label: a, replacement: b}]", "scrape config \"j\" reads nothing")]
    [InlineData("cloudflare: {api_token: hunter2, zone_id: z}\n  relabel_configs: [{target_label: a, replacement: b}]",
        "relabel_configs are ignored for cloudflare, as they are in Promtail")]
    [InlineData("journal: {}\n  cloudflare: {api_token: hunter2, zone_id: z}\n  relabel_configs: [{target_label: a}]",
        "cloudflare is ignored, as in Promtail, because this scrape config also has journal")]
    [InlineData("docker_sd_configs: [{host: hunter2}]\n  static_configs: [{labels: {__path__: /var/log/a.log}}]",
        "docker_sd_configs is ignored, as in Promtail, because this scrape config also has static_configs")]
    public void What_is_left_out_stands_in_the_report_and_in_a_comment(string job, string message)
    {
        var (result, found) = Converting.File($"{Client}scrape_configs:\n- job_name: j\n  {job}\n");

        var item = Assert.Single(found.Items, item => item.Message == message);
        Assert.Equal("left-out", item.Code);
        var comments = string.Join('\n', result!.AlloyText.Split('\n')
            .Where(line => line.StartsWith("//", StringComparison.Ordinal)));
        Assert.Contains($"// Not converted, line {item.Place.Line}: {message}.", comments, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", comments + string.Join('\n', found.Items), StringComparison.Ordinal);
    }

    [Fact]
    public void Rules_of_a_source_that_takes_none_make_no_component()
    {
        var (result, _) = Converting.File($"{Client}scrape_configs:\n- job_name: j\n"
            + "  cloudflare: {api_token: t, zone_id: z}\n  relabel_configs: [{target_label: a}]\n");

        Assert.DoesNotContain("discovery.relabel", result!.AlloyText, StringComparison.Ordinal);
    }

    private static string Map(IReadOnlyList<Field> fields, List<(string Field, string Text)> leaves)
    {
        var entries = new List<string>();
        foreach (var field in fields)
        {
            var text = string.Create(CultureInfo.InvariantCulture, $"leaf{leaves.Count}x");
            var value = field.Kind switch
            {
                FieldKind.Text or FieldKind.Missed => text,
                FieldKind.Texts or FieldKind.JoinedTexts => $"[{text}]",
                FieldKind.TextMap or FieldKind.Labels => $"{{key: {text}}}",
                FieldKind.TextListMap or FieldKind.Headers => $"{{key: [{text}]}}",
                FieldKind.Block or FieldKind.Inline => Map(field.Fields, leaves),
                FieldKind.Blocks => $"[{Map(field.Fields, leaves)}]",
                _ => null,
            };
            if (value == null) continue;
            if (value.Contains(text, StringComparison.Ordinal) && field.Fields.Count == 0)
                leaves.Add((field.Name, text));
            entries.Add($"{field.Name}: {value}");
        }

        return $"{{{string.Join(", ", entries)}}}";
    }
}
