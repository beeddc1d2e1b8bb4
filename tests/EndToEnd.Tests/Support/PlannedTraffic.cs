using System.Text.Json.Nodes;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>A log file with a constant mix of lines, and a change to its pipeline with three mistakes.</summary>
internal sealed class PlannedTraffic(string path)
{
    private const int RoundLines = 10;

    /// <summary>Of each round, the candidate drops three debug lines and, by mistake, one error.</summary>
    private const int RoundLinesKept = 6;

    public int Lines { get; private set; }

    public string Current => Describe("shop", "");

    public string Candidate => Describe("store", """
        stage.drop { expression = "debug" }
        stage.logfmt { mapping = { request = "" } }
        stage.labels { values = { request = "" } }
        """);

    public static void AssertFindings(JsonNode plan)
    {
        var warnings = plan["warnings"]!.AsArray().ToDictionary(one => $"{one!["code"]}", one => $"{one!["message"]}");
        Assert.Contains("job=\"shop\"", warnings["label-changed"]);
        Assert.Contains("loki.process.app", warnings["drops-errors"]);
        Assert.Contains("label request", warnings["high-cardinality"]);
    }

    public void WriteRound() => File.AppendAllText(path, string.Concat(Enumerable.Range(0, RoundLines).Select(i =>
        $"level={i switch { 0 => "error msg=debugger", < 4 => "debug", _ => "info" }} request=r{Lines++:D6}\n")));

    public async Task<T> WriteDuringAsync<T>(Task<T> work)
    {
        for (; !work.IsCompleted; await Task.Delay(25)) WriteRound();
        return await work;
    }

    /// <summary>Writes more lines under the new configuration, and compares their outcomes with the plan.</summary>
    /// <param name="readers">How many hosts read the file.</param>
    public async Task AssertLedgerAgreesAsync(JsonNode plan, WeirProcess node, int readers = 1)
    {
        var start = await ReadLedgerAsync(node, readers);
        var length = new FileInfo(path).Length - Lines;
        for (var round = 0; round < 20; round++) WriteRound();
        var end = await ReadLedgerAsync(node, readers);

        var service = Assert.Single(plan["services"]!.AsArray())!;
        var (lines, bytes) = (Grown("read", "lines"), readers * (new FileInfo(path).Length - Lines - length));
        Assert.Equal(Share("lines"), Grown("delivered", "lines") / lines, tolerance: 0.02);
        Assert.Equal(Share("bytes"), Grown("delivered", "bytes") / bytes, tolerance: 0.02);
        Assert.Equal(
            (double)service["newly_dropped"]! / (double)service["before"]!["lines"]!,
            (CountDropped(end) - CountDropped(start)) / lines, tolerance: 0.02);
        Assert.Equal((double)RoundLinesKept / RoundLines, Share("lines"), tolerance: 0.02);

        static double CountDropped(JsonNode total) => total["dropped"]!.AsArray().Sum(one => (double)one!["lines"]!);

        double Share(string unit) => (double)service["after"]![unit]! / (double)service["before"]![unit]!;

        double Grown(string outcome, string unit) => (double)end[outcome]![unit]! - (double)start[outcome]![unit]!;
    }

    /// <summary>Waits until every line was read exactly once by each reader, and has an outcome.</summary>
    public async Task<JsonNode> ReadLedgerAsync(WeirProcess node, int readers = 1)
    {
        await Eventually.SeeAsync("all lines are read", node.BalanceAsync, total => total.Read == readers * Lines);
        using var client = new HttpClient { BaseAddress = await node.AddressAsync() };
        return JsonNode.Parse(await client.GetStringAsync("/api/v1/ledger"))!["total"]!;
    }

    private string Describe(string job, string stages) => $$"""
        local.file_match "app" {
          path_targets = [{ __path__ = "{{path}}", job = "{{job}}" }]
        }
        loki.source.file "app" {
          targets    = local.file_match.app.targets
          forward_to = [loki.process.app.receiver]
        }
        loki.process "app" {
          {{stages}}
          forward_to = [loki.write.default.receiver]
        }

        """;
}
