using Weir.Node.Deliver.Store.Blocks;
using Weir.Node.OperatingSystem.Http.Server;
using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Batches;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>Reads the undamaged parts of a damaged file, either with or without its write-ahead log. Not
/// thread-safe.</summary>
internal sealed class SalvageView(string path, bool readsLog, LabelSets labelSets) : IDisposable
{
    private readonly SqliteDatabase _database = SqliteDatabase.OpenToInspect(path, readsLog);
    private BlockTable? _blocks;
    private PushTable? _pushes;

    /// <summary>Whether <see cref="ListParts"/> has found every part that the file had.</summary>
    public bool IsComplete { get; private set; }

    /// <summary>The loss that the file had already recorded, as the successor of another damaged file.</summary>
    public StoreLoss? EarlierLoss { get; private set; }

    public long EvictedUntil { get; private set; }

    /// <exception cref="IOException">The disk failed.</exception>
    public List<StorePart> ListParts(StoreLimits limits)
    {
        IsComplete = true;
        var parts = new List<StorePart>();
        if (Try(() => _blocks = new BlockTable(_database))) Scan(_blocks!.ListFrom, block => block.Id, parts.Add);
        var head = new HeadSegments(limits, parts.Add);
        if (Try(() => _pushes = new PushTable(_database, labelSets)))
            Scan(_pushes!.List, push => push.Id, push => head.Add(push));
        if (_blocks is null) return parts;
        Try(() =>
        {
            EvictedUntil = _blocks.ReadEvictedUntil();
            EarlierLoss = _blocks.ReadLoss();
            IsComplete &= StoreCheck.IsBalanced(_database);
        });
        return parts;
    }

    /// <summary>Loads a block's sections. A damaged summary is detected and rebuilt later, as in any other
    /// block.</summary>
    /// <returns>False if its lines are damaged.</returns>
    public bool TryLoad(StoreBlock block, SectionCodec codec)
    {
        var sections = Array.ConvertAll(
            Enum.GetValues<Section>(),
            name => name <= Section.Lines || block.HasSummary ? _blocks!.ReadSection(block, name) : []);
        using var labels = codec.Unpack(sections[(int)Section.Labels]);
        using var lines = codec.Unpack(sections[(int)Section.Lines]);
        if (labels is null || lines is null) return false;
        block.Sections = sections;
        block.Bytes = sections.Sum(section => section.Length);
        return true;
    }

    /// <summary>Writes these rows of the head as one <c>PushRequest</c>.</summary>
    /// <returns>False if a damaged push was left out.</returns>
    public bool ReadPushes(string tenant, IEnumerable<long> rows, PooledBytes request)
    {
        using var stored = new PooledBytes();
        _pushes!.CopyBodies(tenant, rows, long.MinValue, long.MaxValue, stored);
        var isWhole = true;
        for (var bodies = new SectionReader(stored.Span); !bodies.IsAtEnd;)
        {
            try
            {
                var push = new PushDecoder(labelSets).DecodeProtobuf(bodies.ReadBytes().ToArray());
                request.Advance(PushDecoder.Unpack(push.Body.Span, request.Reserve(push.Unpacked)).Length);
                isWhole &= push.Refusal.Length == 0;
            }
            catch (PushException)
            {
                isWhole = false;
            }
        }

        return isWhole;
    }

    public void Dispose() => _database.Dispose();

    /// <returns>False if the read encountered damage.</returns>
    private bool Try(Action read)
    {
        try
        {
            read();
            return true;
        }
        catch (DatabaseException failure) when (failure.IsDamage || failure.IsUnreadable)
        {
            IsComplete = false;
            return false;
        }
    }

    /// <summary>Reads a table in the order of its ids, and continues after each damaged page.</summary>
    private void Scan<T>(Func<long, IEnumerable<T>> listFrom, Func<T, long> getId, Action<T> add)
    {
        var next = long.MinValue;
        while (!Try(ReadRest))
        {
            var readable = FindReadable(Math.Max(0, next), id => Try(() => _ = listFrom(id).Any()));
            if (readable is null) return;
            next = readable.Value;
        }

        void ReadRest()
        {
            foreach (var row in listFrom(next))
            {
                var id = getId(row);
                if (id < next || id > StoreLimits.IdMax) throw DatabaseException.CreateDamage("an id is out of order");
                add(row);
                next = id + 1;
            }
        }
    }

    /// <summary>Finds the first readable id after a damaged one: it skips ahead in doubling steps, and then
    /// bisects.</summary>
    private static long? FindReadable(long damaged, Func<long, bool> isReadable)
    {
        var readable = damaged + 1;
        for (var jump = 1L; !isReadable(readable); jump *= 2)
        {
            if (readable > StoreLimits.IdMax) return null;
            damaged = readable;
            readable += jump;
        }

        while (readable - damaged > 1)
        {
            var middle = damaged + (readable - damaged) / 2;
            if (isReadable(middle)) readable = middle;
            else damaged = middle;
        }

        return readable;
    }
}
