using Weir.Node.Platform.Linux;
using Weir.Node.Sources.Files;
using Weir.Support;

namespace Weir.Node.Tests.Sources.Files;

public sealed class HungScanTests
{
    [Fact]
    public async Task A_scan_that_hangs_is_reported_and_the_next_one_follows_within_a_minute()
    {
        var time = new ManualTime();
        using var watches = new FileWatches(new RecordingLog());
        using var wake = new WakeSignal(time);
        using var discovery = new FileDiscovery(watches, time, wake);
        List<string> codes = [];

        discovery.Scan([new SlowPattern(Hang)], TimeSpan.Zero);
        time.Advance(TimeSpan.FromMinutes(1));
        wake.Pulse();

        await discovery.WaitAsync(TimeSpan.FromSeconds(10)).AsTask().WaitAsync(Signals.Patience);
        Assert.Equal(["file.unresponsive"], codes.Distinct());
        Assert.Empty(discovery.Hangs.FindFaults());

        void Hang()
        {
            time.Advance(TimeSpan.FromHours(1));
            codes.AddRange(discovery.Hangs.FindFaults().Select(fault => fault.Code));
        }
    }

    private sealed class SlowPattern(Action hang) : Dictionary<string, string>, IReadOnlyDictionary<string, string>
    {
        bool IReadOnlyDictionary<string, string>.TryGetValue(string key, out string value)
        {
            hang();
            return TryGetValue(key, out value!);
        }
    }
}
