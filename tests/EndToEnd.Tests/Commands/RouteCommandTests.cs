using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>What the commands and the API of a standalone node say about routes and forks.</summary>
public sealed class RouteCommandTests : IAsyncLifetime
{
    private const string Audit = "match = `{kind=\"audit\"}`";

    private readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("weir-routes-");
    private LokiSink _main = null!;
    private LokiSink _archive = null!;

    private string LogFile => Path.Combine(_folder.FullName, "app.log");

    private string Storage => Path.Combine(_folder.FullName, "data");

    public async Task InitializeAsync()
    {
        (_main, _archive) = (await LokiSink.StartAsync(), await LokiSink.StartAsync());
        await File.WriteAllLinesAsync(LogFile, ["web 1", "audit 2", "web 3"]);
    }

    public async Task DisposeAsync()
    {
        await _main.DisposeAsync();
        await _archive.DisposeAsync();
        _folder.Delete(recursive: true);
    }

    [Theory]
    [InlineData("", "match = `{kind=audit}`", ":20:", "parse error")]
    [InlineData("", "match = \"\"", ":20:", "must not be empty")]
    [InlineData("", "match = `{}`", ":20:", "names no label")]
    [InlineData("", "match = `{__path__=\"a\"}`", ":20:", "__path__ is removed before routes")]
    [InlineData("", $"{Audit}\nunmatched = true", ":21:", "cannot be combined with match")]
    [InlineData("match = `{kind=\"web\"}`", Audit, ":12:", "would have no endpoint")]
    public async Task A_mistake_in_a_route_is_an_error_with_its_place(
        string main, string archive, string place, string error)
    {
        var result = await WeirCommand.RunAsync("validate", Save(main, archive));

        Assert.Equal(1, result.ExitCode);
        Assert.Contains(place, result.Errors);
        Assert.Contains(error, result.Errors);
    }

    [Fact]
    public async Task The_doctor_the_tail_and_the_xray_know_the_endpoints_of_a_line()
    {
        var path = Save("unmatched = true", Audit);
        await using var node = WeirProcess.Start(path, Storage);
        using var client = new HttpClient { BaseAddress = await node.AddressAsync() };
        var address = client.BaseAddress.Authority;
        await Task.WhenAll(_main.WaitAsync(2, Eventually.Patience), _archive.WaitAsync(1, Eventually.Patience));

        var doctor = await WeirCommand.RunAsync("doctor", "--addr", address);
        using var traced = await client.PostAsync("/api/v1/xray", JsonContent.Create(JsonNode.Parse(
            """{"component": "loki.process.kinds", "entry": {"line": "audit 9", "timestamp": "1", "labels": {}}}""")));
        using var tail = new StreamReader(await client.GetStreamAsync("/api/v1/tail?selector=audit"));
        var tailed = ReadEventAsync(tail);
        while (await Task.WhenAny(tailed, Task.Delay(200)) != tailed)
            await File.AppendAllTextAsync(LogFile, "audit 4\n");

        Assert.Contains("sends what no match selects to the endpoint main.", doctor.Output);
        Assert.Contains("sends {kind=\"audit\"} to the endpoint archive.", doctor.Output);
        var xray = JsonNode.Parse(await traced.Content.ReadAsStringAsync())!;
        Assert.Equal("[\"archive\"]", xray["routes"]![0]!["endpoints"]!.ToJsonString());
        Assert.Equal("[\"archive\"]", (await tailed)["endpoints"]!.ToJsonString());
        Assert.Equal(["web 1", "web 3"], _main.Arrivals.Select(arrival => arrival.Line));
    }

    [Fact]
    public async Task A_line_that_one_branch_of_a_fork_drops_is_shown_under_that_branch()
    {
        var path = Save("", "");
        var text = (await File.ReadAllTextAsync(path)).Replace(
            "[loki.write.default.receiver]", "[loki.write.default.receiver, loki.relabel.audit.receiver]",
            StringComparison.Ordinal);
        await File.WriteAllTextAsync(path, text + $$"""
            loki.relabel "audit" {
              rule {
                source_labels = ["kind"]
                regex         = "audit"
                action        = "keep"
              }
              forward_to = [loki.write.copy.receiver]
            }
            loki.write "copy" {
              endpoint { url = "{{_archive.PushUrl}}?copy" }
            }
            """);
        await using var node = WeirProcess.Start(path, Storage);
        using var client = new HttpClient { BaseAddress = await node.AddressAsync() };

        var overview = await Eventually.SeeAsync(
            "all lines", async () => JsonNode.Parse(await client.GetStringAsync("/api/v1/overview"))!,
            seen => (long?)seen["lines"]?["total"]?["delivered"]?["lines"] == 7);

        var total = overview["lines"]!["total"]!;
        Assert.Empty(total["dropped"]!.AsArray());
        var branch = Assert.Single(total["branches"]!.AsArray())!;
        Assert.Equal(("loki.write.copy", 2), ((string?)branch["destination"], (int)branch["lines"]!));
        Assert.DoesNotContain("dropped", (string?)overview["sentence"]);
    }

    private static async Task<JsonNode> ReadEventAsync(StreamReader tail)
    {
        while (true)
        {
            var line = await tail.ReadLineAsync().WaitAsync(Eventually.Patience);
            if (line!.StartsWith("data: ", StringComparison.Ordinal)) return JsonNode.Parse(line["data: ".Length..])!;
        }
    }

    private string Save(string main, string archive)
    {
        var path = Path.Combine(_folder.FullName, "config.alloy");
        File.WriteAllText(path, $$"""
            loki.source.file "app" {
              targets    = [{__path__ = "{{LogFile}}", job = "app"}]
              forward_to = [loki.process.kinds.receiver]
            }
            loki.process "kinds" {
              stage.regex { expression = "^(?P<kind>[a-z]+) " }
              stage.labels { values = {kind = ""} }
              forward_to = [loki.write.default.receiver]
            }

            loki.write "default" {
              endpoint {
                name = "main"
                url  = "{{_main.PushUrl}}"
                {{main}}
              }
              endpoint {
                name = "archive"
                url  = "{{_archive.PushUrl}}"
                {{archive}}
              }
            }

            """);
        return path;
    }
}
