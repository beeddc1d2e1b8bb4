using Weir.Routing.Delivery.Lanes;

namespace Weir.Routing.Tests.Delivery.Lanes;

/// <summary>Compares the cursors with a plain list that stores the state of every fragment.</summary>
[Trait("Kind", "Slow")]
public sealed class LaneCursorsTests
{
    private readonly List<Item> _items = []; // the unacknowledged fragments, as the spool returns them
    private LaneCursors _cursors = new();
    private long _lastId;

    private enum Place { Spool, Queue, Runner, Dropped }

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 8)];

    [Theory]
    [MemberData(nameof(Seeds))]
    public void The_cursors_agree_with_a_plain_list(int seed)
    {
        var random = new Random(seed);
        for (var step = 0; step < 5000; step++)
        {
            var count = random.Next(1, 5);
            switch (random.Next(24))
            {
                case < 5: Add(gap: count, hasRoom: random.Next(5) > 0); break;
                case < 10: Load(count); break;
                case < 15: Take(count); break;
                case < 19: Acknowledge(count); break;
                case 19: Unload(); break;
                case 20: Rewind(); break;
                case 21: Drop(count); break;
                case 22: SetBegun(count); break;
                default: Restart(); break;
            }

            Assert.InRange(_cursors.LoadedTo, _cursors.AcknowledgedTo, _cursors.LastId);
            foreach (var item in _items.Where(one => one.Place != Place.Dropped))
            {
                Assert.InRange(item.Id, _cursors.AcknowledgedTo + 1, _cursors.LastId);
                Assert.Equal(item.Place == Place.Spool, item.Id > _cursors.LoadedTo);
                Assert.Equal(item.IsInDoubt, _cursors.IsInDoubt(item.Id));
                Assert.Equal(item.IsDroppable, item.Id > _cursors.DropAfter);
                if (item.Place != Place.Spool) Assert.Equal(item.IsInWindow, _cursors.IsInWindow(item.Id));
            }
        }
    }

    private List<Item> At(Place place) => _items.FindAll(item => item.Place == place);

    private void Add(int gap, bool hasRoom)
    {
        var isLoaded = hasRoom && !_cursors.IsSpilled;
        _items.Add(new Item(_lastId += gap) { Place = isLoaded ? Place.Queue : Place.Spool, IsInWindow = isLoaded });
        if (isLoaded) _cursors.AddLoaded(_lastId);
        else _cursors.AddSpilled(_lastId);
    }

    private void Load(int count)
    {
        if (At(Place.Queue).Count + At(Place.Runner).Count > 0) return;
        var read = _items.Where(item => item.Id > _cursors.LoadedTo).Take(count).ToList();
        foreach (var item in read)
        {
            Assert.Equal(item.Place != Place.Dropped, _cursors.TryLoad(item.Id));
            if (item.Place != Place.Dropped) (item.Place, item.IsInWindow) = (Place.Queue, false);
        }

        _cursors.FinishLoad(read.Count > 0 ? read[^1].Id : _cursors.LastId);
        var queue = At(Place.Queue);
        Assert.Equal(queue.TakeLast(1), queue.Where(item => _cursors.IsLastRead(item.Id)));
    }

    private void Take(int count)
    {
        if (At(Place.Runner).Count > 0 || At(Place.Queue).Take(count).ToList() is not [.., var last] taken) return;
        foreach (var item in taken) (item.Place, item.IsInDoubt, item.IsDroppable) = (Place.Runner, true, false);
        _cursors.Take(last.Id);
    }

    private void Acknowledge(int count)
    {
        foreach (var item in At(Place.Runner).Take(count))
        {
            _items.Remove(item);
            _cursors.Acknowledge(item.Id);
        }
    }

    private void Unload()
    {
        if (At(Place.Queue) is not [var first, ..] queue) return;
        foreach (var item in queue) item.Place = Place.Spool;
        _cursors.Unload(first.Id);
    }

    private void Rewind()
    {
        foreach (var item in At(Place.Queue).Concat(At(Place.Runner))) item.Place = Place.Spool;
        _cursors.Rewind();
    }

    private void Drop(int count)
    {
        _items.RemoveAll(item => item.Place == Place.Dropped);
        if (_items.Where(item => item.IsDroppable).Take(count).ToList() is not [.., var last] dropped) return;
        Unload();
        foreach (var item in dropped) item.Place = Place.Dropped;
        _cursors.Drop(last.Id);
    }

    /// <summary>The runner has sent only the first of its fragments, and no later one was sent before.</summary>
    private void SetBegun(int count)
    {
        if (_items.Exists(item => item is { IsInDoubt: true, Place: not Place.Runner })
            || At(Place.Runner).Take(count).LastOrDefault() is not { } last) return;
        foreach (var item in At(Place.Runner)) item.IsInDoubt = item.Id <= last.Id;
        _cursors.SetBegun(last.Id);
    }

    /// <summary>Only the fragments and the send mark survive a crash. An uncommitted drop is undone.</summary>
    private void Restart()
    {
        _cursors = new LaneCursors();
        if (_items.Count == 0) return;
        var mark = _items.FindLast(item => item.IsInDoubt)?.Id ?? 0;
        foreach (var item in _items)
            (item.Place, item.IsInDoubt, item.IsDroppable) = (Place.Spool, item.Id <= mark, item.Id > mark);
        _cursors.Restore(_items[0].Id, mark);
        _cursors.AddSpilled(_items[^1].Id);
    }

    private sealed record Item(long Id)
    {
        public Place Place { get; set; }

        public bool IsInWindow { get; set; }

        public bool IsInDoubt { get; set; }

        public bool IsDroppable { get; set; } = true;
    }
}
