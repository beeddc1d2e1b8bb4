using System.IO.Compression;
using System.Text;
using Microsoft.AspNetCore.Http;
using Weir.Node.Collect.Sources.Push;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Protocol.Batches;
using Weir.Protocol.Loki;
using Weir.Routing.Foundation.Faults;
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
    [Provokes("listener.too_large_for_memory")]
    public void A_push_that_would_exhaust_the_heap_is_rejected_for_good_with_the_memory_that_it_needs()
    {
        var faults = new List<Fault>();
        using var share = new PushBudget(new SourceMemory(heapBytes: 96 * MiB).GetAccount("a"), faults.Add).Open();
        share.Hold(64 * MiB);
        Assert.Empty(faults);

        Assert.Throws<PushTooLargeException>(() => share.Hold(80 * MiB));

        var fault = Assert.Single(faults);
        Assert.Equal("listener.too_large_for_memory", fault.Kind.Code);
        var heapBytes = long.Parse(fault["memory"], null) * 3 / 4;
        using var later = new PushBudget(new SourceMemory(heapBytes).GetAccount("a")).Open();
        later.Hold(80 * MiB);
    }

    [Fact]
    public void A_push_that_fits_only_alone_is_put_off_and_a_small_one_passes()
    {
        var memory = new SourceMemory(heapBytes: 96 * MiB);
        using var first = new PushBudget(memory.GetAccount("a")).Open();
        using var second = new PushBudget(memory.GetAccount("b")).Open();
        first.Hold(64 * MiB);

        Assert.Throws<PushesBusyException>(() => second.Hold(40 * MiB));
        second.Hold(MiB);
        first.Dispose();
        second.Hold(40 * MiB);
    }

    [Fact]
    public async Task A_compressed_body_that_can_never_fit_is_rejected_for_good_beside_its_own_connection()
    {
        var memory = new SourceMemory(heapBytes: 16 * MiB);
        memory.Room.Keep(MemoryCosts.Connection);
        using var share = new PushBudget(memory.GetAccount("a")).Open();

        await Assert.ThrowsAsync<PushTooLargeException>(
            () => PushReader.ReadAsync(Gzipped(8 * MiB).Context, 100 * MiB, share, default));
    }

    [Fact]
    public void A_line_whose_copies_cannot_fit_is_rejected_for_good()
    {
        using var share = new PushBudget(new SourceMemory(heapBytes: 32 * MiB).GetAccount("a")).Open();
        var pushed = new PushedLines(new RecordingHost("a"), new ApiSourceOptions(), tenant: "", share);

        pushed.ReadRaw(new byte[2 * MiB]);
        Assert.Throws<PushTooLargeException>(() => pushed.ReadRaw(new byte[4 * MiB]));
    }

    [Fact]
    public void A_push_to_the_store_counts_its_streams()
    {
        using var share = new PushBudget(new SourceMemory(heapBytes: 16 * MiB).GetAccount("a")).Open();
        var streams = Enumerable.Range(0, 20_000)
            .Select(number => $$"""{"stream":{"a":"{{number}}"},"values":[["1","x"]]}""");
        var json = Encoding.UTF8.GetBytes($$"""{"streams":[{{string.Join(',', streams)}}]}""");

        Assert.Throws<PushTooLargeException>(() => new PushDecoder(new LabelSets(), share).DecodeJson(json));
    }

    [Fact]
    public async Task A_body_whose_declared_length_cannot_fit_is_not_read()
    {
        using var share = new PushBudget(new SourceMemory(heapBytes: 96 * MiB).GetAccount("a")).Open();
        var context = new DefaultHttpContext();
        context.Request.Body = new MemoryStream(new byte[100]);
        context.Request.Body.Close(); // a read would throw another exception
        context.Request.ContentLength = 60 * MiB;

        await Assert.ThrowsAsync<PushTooLargeException>(() => PushReader.ReadAsync(context, 100 * MiB, share, default));
    }

    [Theory]
    [InlineData("""{"streams":[{"stream":{"a":"b"},"values":[VALUES]}]}""")]
    [InlineData("""{"streams":[{"values":[VALUES],"other":[1],"stream":{"a":"b"}}]}""")]
    public void A_large_stream_in_JSON_is_converted_in_pieces_with_its_labels(string template)
    {
        var expected = Enumerable.Range(0, 20_000).Select(number => $"{number}".PadRight(100, '.')).ToList();
        var json = template.Replace("VALUES", string.Join(',', expected.Select(line => $"[\"1\",\"{line}\"]")));
        using var share = new PushBudget(100 * MiB).Open();
        var pushed = new PushedLines(new RecordingHost("a"), new ApiSourceOptions(), tenant: "", share);
        var pieceMax = 0;
        var writer = new PieceWriter(share, piece =>
        {
            pieceMax = Math.Max(pieceMax, piece.Length);
            pushed.Read(piece);
        });

        Assert.True(new JsonPush().TryConvert(Encoding.UTF8.GetBytes(json), writer, out _));

        Assert.InRange(pieceMax, 1, MiB / 2);
        Assert.Equal(
            expected.Select(line => $$"""{a="b"} {{line}}"""),
            pushed.Batches.Batches.Cast<LogBatch>().SelectMany(batch => batch.Entries.ToArray()
                .Select(entry => $"{entry.Labels} {Encoding.UTF8.GetString(batch.Line(entry))}")));
    }

    [Fact]
    public void One_character_lines_take_about_the_size_of_their_push()
    {
        using var share = new PushBudget(4 * MiB).Open();
        var pushed = new PushedLines(new RecordingHost("a"), new ApiSourceOptions(), tenant: "", share);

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
