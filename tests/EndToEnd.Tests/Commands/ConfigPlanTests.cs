using System.Net;
using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Weir.EndToEnd.Tests.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary><c>weir config plan FILE</c> on a standalone node.</summary>
public sealed class ConfigPlanTests : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("weir-plan-").FullName;
    private PlannedTraffic _traffic = null!;
    private LokiSink _sink = null!;
    private WeirProcess _node = null!;

    private string Destination => $"loki.write \"default\" {{\n  endpoint {{ url = \"{_sink.PushUrl}\" }}\n}}\n";

    public async Task InitializeAsync()
    {
        _sink = await LokiSink.StartAsync();
        _traffic = new PlannedTraffic(Path.Combine(_folder, "app.log"));
        _traffic.WriteRound();
        _node = WeirProcess.Start(Save("config.alloy", _traffic.Current + Destination), Path.Combine(_folder, "data"));
        await _traffic.ReadLedgerAsync(_node);
    }

    [Fact]
    public async Task A_plan_finds_three_mistakes_sends_nothing_and_agrees_with_the_ledger_after_a_reload()
    {
        var candidate = Save("new.alloy", _traffic.Candidate + Destination);

        var plans = await _traffic.WriteDuringAsync(Task.WhenAll(
            RunAsync("config", "plan", candidate, "--sample=3s", "--json"),
            RunAsync("config", "plan", candidate, "--sample=3s", "--strict")));

        Assert.Equal([(0, ""), (3, "")], plans.Select(one => (one.ExitCode, one.Errors)));
        var plan = JsonNode.Parse(plans[0].Output)!;
        PlannedTraffic.AssertFindings(plan);
        Assert.Contains("label job: \"shop\" → \"store\"", plans[1].Output);
        Assert.Contains("+  stage.drop", plans[1].Output);
        await _traffic.ReadLedgerAsync(_node);
        Assert.Equal(_traffic.Lines, _sink.Count);

        Save("config.alloy", _traffic.Candidate + Destination);
        Assert.Equal(0, (await RunAsync("reload")).ExitCode);
        await _traffic.AssertLedgerAgreesAsync(plan, _node);
    }

    [Fact]
    public async Task Bad_input_gets_an_error_and_the_api_alone_plans_only_the_saved_file()
    {
        await ExpectAsync(1, "broken.alloy:1:1: error", Save("broken.alloy", "loki.nothing \"a\" { }"));
        await ExpectAsync(1, "is empty", Save("empty.alloy", ""));
        await ExpectAsync(1, "does not exist", Path.Combine(_folder, "missing"));
        await ExpectAsync(1, "512 KiB", Save("large", new string('/', 600_000)));
        await ExpectAsync(1, "specify a file", _folder);
        await ExpectAsync(2, "--sample must be", _folder, "--sample=1h");

        using var client = new HttpClient { BaseAddress = await _node.AddressAsync() };
        var text = _traffic.Candidate + Destination;
        Assert.Equal(HttpStatusCode.BadRequest, await PostAsync(null));
        Assert.Equal(HttpStatusCode.Forbidden, await PostAsync(text));
        Save("config.alloy", text);
        Assert.Equal(HttpStatusCode.OK, await PostAsync(text));

        async Task<HttpStatusCode> PostAsync(string? file)
        {
            using var answer = await client.PostAsJsonAsync(
                "/api/v1/plan", new { files = new { file }, sample_seconds = 0, proof = "wrong" });
            return answer.StatusCode;
        }
    }

    public async Task DisposeAsync()
    {
        await _node.DisposeAsync();
        await _sink.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    private async Task ExpectAsync(int exitCode, string text, params string[] arguments)
    {
        var result = await RunAsync(["config", "plan", .. arguments]);
        Assert.Contains(text, result.Output + result.Errors);
        Assert.Equal(exitCode, result.ExitCode);
    }

    private async Task<(int ExitCode, string Output, string Errors)> RunAsync(params string[] arguments) =>
        await WeirCommand.RunAsync([.. arguments, "--addr", (await _node.AddressAsync()).Authority]);

    private string Save(string name, string text)
    {
        var path = Path.Combine(_folder, name);
        File.WriteAllText(path, text);
        return path;
    }
}
