using Weir.Node.Collect.Sources.Kafka.Relay;
using Weir.Routing.Foundation.Memory;
using Weir.Support;

namespace Weir.Node.Tests.Collect.Sources.Kafka.Relay;

public sealed class FetchedMemoryTests
{
    private const int Mebibyte = 1024 * 1024;

    /// <summary>Has a room of 55 MiB, as with a memory limit of 128 MiB.</summary>
    private readonly SourceMemory _node = new(84 * Mebibyte);

    private readonly HeapRoom _room;
    private readonly ManualTime _time = new();
    private readonly object _broker = new();
    private readonly FetchedMemory _memory;

    public FetchedMemoryTests()
    {
        _room = _node.Room;
        _memory = new FetchedMemory(_node.Fetched, _time);
    }

    [Fact]
    public async Task The_batches_of_another_consumer_only_postpone_a_batch_and_its_next_fetch()
    {
        var other = new FetchedMemory(_node.Fetched, _time);
        Assert.Equal(Admission.Granted, other.Reserve(0, 44 * Mebibyte));

        Assert.Equal(Admission.Later, _memory.Reserve(0, 44 * Mebibyte));
        var waiting = _memory.WaitAsync(TimeSpan.FromSeconds(1), default).AsTask();
        other.Clear();
        _memory.Release(isQueueEmpty: true);
        Assert.False(waiting.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(1));
        await waiting.WaitAsync(Signals.Patience);

        Assert.Equal(Admission.Granted, _memory.Reserve(0, 44 * Mebibyte));
    }

    [Fact]
    public void A_response_is_freed_after_the_next_fetch_once_the_queue_has_been_read()
    {
        Enqueue(40);

        _memory.NoteFetch(new object());
        _memory.Release(isQueueEmpty: true); // the library may still be decompressing
        Assert.Equal(Admission.Later, _memory.Reserve(0, 40 * Mebibyte));
        _memory.NoteFetch(_broker);
        for (var i = 1; i < FetchedMemory.QueuedMessagesMax; i++) _memory.CountMessage();
        _memory.Release(isQueueEmpty: false);
        Assert.Equal(40 * Mebibyte, _room.KeptBytes);
        _memory.CountMessage();
        _memory.Release(isQueueEmpty: false);

        Assert.Equal(0, _room.KeptBytes);
    }

    [Fact]
    public void A_response_without_a_further_fetch_is_freed_later_when_the_queue_is_empty()
    {
        Enqueue(40);

        _time.Advance(TimeSpan.FromSeconds(10));
        _memory.Release(isQueueEmpty: false);
        Assert.True(_memory.IsFull);
        _memory.Release(isQueueEmpty: true);

        Assert.False(_memory.IsFull);
    }

    [Fact]
    public void Ordinary_batches_leave_half_of_the_room_to_others()
    {
        while (_memory.Reserve(0, Mebibyte) == Admission.Granted) Assert.InRange(_room.KeptBytes, 0, 28 * Mebibyte);

        Assert.Equal(28 * Mebibyte, _room.KeptBytes);
    }

    [Fact]
    public void In_a_full_room_an_ordinary_batch_passes_and_a_large_one_names_the_memory_for_both()
    {
        _room.Keep(_room.BytesMax);

        Assert.Equal(Admission.TooLarge, _memory.Reserve(0, 50 * Mebibyte));
        Assert.Equal((8L * Mebibyte, 256L * Mebibyte), _memory.DescribeLimit(50 * Mebibyte));
        Assert.Equal(Admission.Granted, _memory.Reserve(0, 7 * Mebibyte));
        Assert.Equal(Admission.Later, _memory.Reserve(0, 7 * Mebibyte));
    }

    [Fact]
    public async Task After_a_postponed_batch_responses_wait_for_free_memory_or_the_timeout()
    {
        Enqueue(5);
        Assert.False(_memory.IsFull);
        Assert.Equal(Admission.Later, _memory.Reserve(0, 52 * Mebibyte));

        var brief = _memory.WaitAsync(TimeSpan.FromSeconds(1), default).AsTask();
        _time.Advance(TimeSpan.FromSeconds(1));
        await brief.WaitAsync(Signals.Patience);
        Assert.Equal(Admission.Later, _memory.Reserve(0, 52 * Mebibyte));
        var patient = _memory.WaitAsync(TimeSpan.FromHours(1), default).AsTask();
        Assert.False(patient.IsCompleted);
        _memory.NoteFetch(_broker);
        _memory.Release(isQueueEmpty: true);

        await patient.WaitAsync(Signals.Patience);
        Assert.Equal(Admission.Granted, _memory.Reserve(0, 52 * Mebibyte));
    }

    private void Enqueue(int mebibytes)
    {
        Assert.Equal(Admission.Granted, _memory.Reserve(0, mebibytes * Mebibyte));
        _memory.Enqueue(_broker, mebibytes * Mebibyte);
    }
}
