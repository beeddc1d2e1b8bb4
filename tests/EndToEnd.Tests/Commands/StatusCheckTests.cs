using Weir.EndToEnd.Tests.Support;
using Weir.Support;

namespace Weir.EndToEnd.Tests.Commands;

/// <summary>Mistakes of the first hour, as <c>weir status</c> names them.</summary>
public sealed class StatusCheckTests : SinkTrial
{
    [Fact]
    public async Task A_glob_that_matches_nothing_is_a_problem_until_a_file_appears()
    {
        await using var weir = Start(ConfigureFiles("", Sink));

        await UntilAsync(weir, "[file.no_match]");
        Configure("a line\n", "app.log");

        await UntilAsync(weir, "[file.no_match]", isThere: false);
    }

    [Fact]
    [Trait("Kind", "Wording")]
    public async Task A_push_to_a_node_without_its_store_names_the_flag()
    {
        var address = $"127.0.0.1:{LoopbackPort.Pick()}";
        var path = Configure($$"""
            loki.source.file "f" {
                targets    = [{ __path__ = "{{Configure("one\ntwo\nthree\n", "app.log")}}" }]
                forward_to = [loki.write.own.receiver]
            }

            loki.write "own" {
                endpoint {
                    url = "http://{{address}}/loki/api/v1/push"
                }
            }
            """);

        await using var weir = WeirProcess.Run(
            "run", path, $"--storage.path={Data}", $"--server.http.listen-addr={address}");

        await UntilAsync(weir, "→ start the node at this address with --store.enabled");
        await UntilAsync(weir, "counts fragments (compressed batches), not lines.\nThe backlog has 3 entries.");
    }

    private static async Task UntilAsync(WeirProcess weir, string text, bool isThere = true)
    {
        using var patience = new CancellationTokenSource(Signals.Patience);
        var address = (await weir.AddressAsync()).Authority;
        while (true)
        {
            var (code, output, errors) = await WeirCommand.RunAsync("status", "--addr", address);
            if (code == 0 && output.Contains(text, StringComparison.Ordinal) == isThere) return;
            Assert.False(patience.IsCancellationRequested, output + errors);
        }
    }
}
