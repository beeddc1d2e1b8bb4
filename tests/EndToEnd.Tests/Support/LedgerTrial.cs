using System.Text.Json;

namespace Weir.EndToEnd.Tests.Support;

/// <summary>What a node says of all lines that were ever read, on all nodes.</summary>
public static class LedgerTrial
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    /// <summary>Waits until nothing is on its way any more, and expects every line to have one fate.</summary>
    /// <returns>Lines that were read, and lines that endpoints have accepted.</returns>
    public static async Task<(long Read, long Delivered)> BalanceAsync(this WeirProcess node)
    {
        using var client = new HttpClient { BaseAddress = await node.AddressAsync(), Timeout = Patience };
        using var late = new CancellationTokenSource(Patience);
        while (true)
        {
            var text = await client.GetStringAsync("/api/v1/ledger", CancellationToken.None);
            using var ledger = JsonDocument.Parse(text);
            var total = ledger.RootElement.GetProperty("total");
            // After a broker's restart, nodes may deliver before they have heard of each other again.
            var isWhole = ledger.RootElement.GetProperty("missing").GetArrayLength() == 0;
            if (isWhole && Lines("waiting") + Lines("handedOver") == 0)
            {
                Assert.True(
                    total.GetProperty("difference").GetInt64() == 0,
                    $"the ledger does not balance: {ledger.RootElement}");
                return (Lines("read"), Lines("delivered"));
            }

            Assert.False(late.IsCancellationRequested, $"lines or nodes are still missing: {ledger.RootElement}");
            await Task.Delay(200, CancellationToken.None);

            long Lines(string outcome) => total.GetProperty(outcome).GetProperty("lines").GetInt64();
        }
    }
}
