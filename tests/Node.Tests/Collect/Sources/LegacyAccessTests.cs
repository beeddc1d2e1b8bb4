using Weir.Node.Collect.Sources;
using Weir.Protocol.Batches;
using Weir.Routing.Delivery.Committing;
using Weir.Routing.Foundation.Ports;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources;

public sealed class LegacyAccessTests
{
    private const string File = "/old/positions.yaml";

    private static readonly SourcePosition Awaited = new(new("awaited positions", File), 0, "1");

    private readonly ManualTime _time = new();
    private readonly RecordingHost _host;
    private volatile bool _isDenied = true;

    public LegacyAccessTests() => _host = new RecordingHost("source", _time);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Provokes("file.positions_denied")]
    public async Task On_new_storage_a_source_waits_until_the_file_is_readable(bool hasWaitedBefore)
    {
        var access = Create(new Committer(hasWaitedBefore ? [Awaited, CreatePosition("other")] : []));

        var waiting = access.WaitAsync(() => File, default);
        Assert.False(waiting.IsCompleted);
        Assert.Equal(("file.positions_denied", File), (_host.Faults[0].Code, _host.Faults[0].Subject));
        _isDenied = false;
        _time.Advance(LegacyAccess.RetryDelay);
        await waiting.WaitAsync(Signals.Patience);

        Assert.Empty(_host.Faults);
        Assert.Empty(access.FindFaults());
    }

    [Theory]
    [InlineData("source", false)]
    [InlineData("source", true)]
    [InlineData("other", false)]
    [Provokes("file.positions_ignored")]
    public void On_used_storage_it_reads_and_warns_until_then(string component, bool doesOtherWait)
    {
        var position = CreatePosition(component);
        var access = Create(new Committer(doesOtherWait ? [position, Awaited] : [position]));

        Assert.True(access.WaitAsync(() => File, default).IsCompletedSuccessfully);
        Assert.Equal("file.positions_ignored", Assert.Single(access.FindFaults()).Code);
        _isDenied = false;
        Assert.Empty(access.FindFaults());
    }

    private static SourcePosition CreatePosition(string component) => new(new(component, "key"), 1, "");

    private LegacyAccess Create(ISourcePositions positions) => new(_host, positions) { IsDenied = _ => _isDenied };
}
