using System.IO.Compression;
using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Routing.Foundation.Memory;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Push;

/// <summary>What all pushes together may take.</summary>
public sealed class PushLimitsTests
{
    private const int MiB = 1024 * 1024;

    private readonly ManualTime _time = new();
    private readonly HashSet<string> _owed = [];

    [Fact]
    public async Task A_body_is_unpacked_no_further_than_the_budget_of_all_reaches()
    {
        var budget = new PushBudget(4 * MiB);
        using var other = budget.Open();
        other.Hold(MiB);
        using var share = budget.Open();
        var (context, read) = Gzipped(64 * MiB);

        await Assert.ThrowsAsync<PushesBusyException>(() => PushReader.ReadAsync(context, 100 * MiB, share, default));

        Assert.InRange(budget.Bytes, MiB, 4 * MiB);
        Assert.True(read.Position < read.Length, "the rest of the body was not read");
    }

    [Fact]
    public async Task A_body_that_is_alone_may_take_more_and_gives_it_back()
    {
        var budget = new PushBudget(4 * MiB);
        ReadOnlyMemory<byte> body;
        using (var share = budget.Open())
            body = await PushReader.ReadAsync(Gzipped(8 * MiB).Context, 100 * MiB, share, default);

        Assert.Equal((8 * MiB, 0L), (body.Length, budget.Bytes));
    }

    [Fact]
    public async Task A_body_above_its_own_limit_is_refused()
    {
        using var share = new PushBudget(4 * MiB).Open();

        var refusal = await Assert.ThrowsAsync<PushException>(
            () => PushReader.ReadAsync(Gzipped(2 * MiB).Context, MiB, share, default));

        Assert.Contains("larger than 1048576 bytes", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_push_that_would_exhaust_the_heap_is_rejected_even_when_alone()
    {
        using var share = new PushBudget(new SourceMemory(heapBytes: 96 * MiB).GetAccount("a")).Open();
        share.Hold(64 * MiB);

        Assert.Contains("memory limit", Assert.Throws<PushesBusyException>(() => share.Hold(80 * MiB)).Message);
    }

    [Fact]
    public void One_character_lines_take_about_the_size_of_their_push()
    {
        var pushed = new PushedLines(new RecordingHost("a"), new ApiSourceOptions(), tenant: "");

        pushed.ReadRaw([.. Enumerable.Range(0, 2 * MiB).Select(at => "x\n"u8[at % 2])]);

        Assert.Equal(MiB, pushed.Batches.Count);
        Assert.InRange(pushed.Batches.BytesHeld, MiB, 3 * MiB);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public void Packed_lines_keep_their_text_time_labels_and_metadata(int seed)
    {
        var (random, sets, batch, time) = (new Random(seed), new LabelSets(), new LogBatch(), 0L);
        while (batch.Count < 4096)
        {
            time = random.Next(4) == 0 ? random.NextInt64(long.MinValue, long.MaxValue) : time + 1;
            var labels = sets.Of([new Label("job", $"{random.Next(5) / 4}")]);
            ref var entry = ref batch.Add(time, labels, random.GetItems("ab"u8, random.Next(100)), resume: 0);
            var metadata = random.GetItems("yz"u8, random.Next(2) * random.Next(200));
            (entry.MetadataStart, entry.MetadataLength) = (batch.Append(metadata), metadata.Length);
        }

        var expected = Describe(batch);
        using var unpacked = new PackedLines(batch).Unpack();

        Assert.Equal(expected, Describe(unpacked));

        static string[] Describe(LogBatch lines) => Array.ConvertAll(lines.Entries.ToArray(), entry =>
            $"{entry.Timestamp} {entry.Labels} {Convert.ToHexString(lines.Line(entry))} "
            + Convert.ToHexString(lines.Metadata(entry)));
    }

    [Fact]
    public void Tenants_are_bounded_and_idle_ones_make_room()
    {
        var tenants = new ActiveTenants(_time, () => _owed);
        Assert.True(tenants.TryUse("a", 2));
        Assert.True(tenants.TryUse("b", 2));
        Assert.False(tenants.TryUse("c", 2));
        Assert.True(tenants.TryUse("a", 2));

        _time.Advance(ActiveTenants.IdleMax / 2);
        Assert.True(tenants.TryUse("b", 2));
        _time.Advance(ActiveTenants.IdleMax / 2 + TimeSpan.FromSeconds(1));

        Assert.True(tenants.TryUse("c", 2));
        Assert.True(tenants.TryUse("b", 2));
        Assert.False(tenants.TryUse("a", 2));
    }

    [Fact]
    public void A_tenant_of_whom_something_waits_makes_no_room()
    {
        var tenants = new ActiveTenants(_time, () => _owed);
        Assert.True(tenants.TryUse("a", 1));
        _owed.Add("a");

        _time.Advance(2 * ActiveTenants.IdleMax);
        Assert.False(tenants.TryUse("b", 1));
        _owed.Clear();
        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.True(tenants.TryUse("b", 1));
    }

    private static (HttpContext Context, MemoryStream Packed) Gzipped(int bytes)
    {
        var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionLevel.NoCompression, leaveOpen: true))
            gzip.Write(new byte[bytes]);
        packed.Position = 0;
        var context = new DefaultHttpContext();
        context.Request.Body = packed;
        context.Request.Headers.ContentEncoding = "gzip";
        return (context, packed);
    }
}
