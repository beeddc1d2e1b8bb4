using Google.Protobuf;
using Weir.Protocol.Cluster;
using Weir.Routing.Delivery.Cardinality;

namespace Weir.Routing.Delivery.Series;

/// <summary>Bytes that may still be added to a response.</summary>
internal sealed class ByteBudget(long bytes)
{
    /// <summary>Whether <see cref="TrySpend"/> has ever failed.</summary>
    public bool HasRefused { get; private set; }

    public static ByteBudget CreateUnlimited() => new(long.MaxValue);

    public bool TrySpend(int wanted)
    {
        if (wanted > bytes)
        {
            HasRefused = true;
            return false;
        }

        bytes -= wanted;
        return true;
    }
}

/// <summary>Counts distinct hashes in at most 32 KiB: exactly up to <see cref="ExactMax"/>, and as a HyperLogLog
/// beyond. Merging gives the count of the union. Not thread-safe.</summary>
internal sealed class DistinctCount
{
    /// <summary>The most hashes that are counted exactly. Their table is then as large as the HyperLogLog
    /// registers.</summary>
    public const int ExactMax = 6000;

    // The number of HyperLogLog registers. It gives a standard error of 1.04 / sqrt(32,768) = 0.57 %.
    private const int Registers = 1 << 15;

    private uint[] _table = []; // open addressing; 0 is an empty slot
    private int _listed;
    private byte[]? _registers;

    public bool IsEstimate => _registers is not null;

    public long Count =>
        _registers is null ? _listed : Math.Clamp(HyperLogLog.Estimate(_registers), ExactMax + 1, uint.MaxValue);

    /// <param name="hash">A hash whose bits are all well mixed.</param>
    /// <returns>False if the hash is known to have been added before.</returns>
    public bool Add(uint hash, ByteBudget budget)
    {
        hash = Math.Max(hash, 1u);
        if (_registers is null)
        {
            if (_listed > 0 && _table[FindSlot(_table, hash)] == hash) return false;
            if (_listed < ExactMax)
            {
                if (budget.TrySpend(sizeof(uint))) Insert(hash);
                return true;
            }

            if (!TryUseRegisters(budget)) return true;
        }

        Raise(_registers!, hash);
        return true;
    }

    /// <exception cref="InvalidDataException">The sketch is malformed.</exception>
    public void Merge(DistinctSketch? other, ByteBudget budget)
    {
        if (other is null) return;
        foreach (var hash in other.Hashes) Add(hash, budget);
        if (other.Registers.IsEmpty) return;
        if (other.Registers.Length != Registers) throw new InvalidDataException("wrong number of registers");
        if (_registers is null && !TryUseRegisters(budget)) return;
        var ranks = other.Registers.Span;
        for (var i = 0; i < Registers; i++) _registers![i] = Math.Max(_registers[i], ranks[i]);
    }

    public DistinctSketch ToSketch() => _registers is null
        ? new DistinctSketch { Hashes = { Array.FindAll(_table, hash => hash != 0) } }
        : new DistinctSketch { Registers = ByteString.CopyFrom(_registers) };

    private static int FindSlot(uint[] table, uint hash)
    {
        var mask = table.Length - 1;
        var slot = (int)(hash & (uint)mask);
        while (table[slot] != 0 && table[slot] != hash) slot = (slot + 1) & mask;
        return slot;
    }

    private static void Raise(byte[] registers, uint hash) => HyperLogLog.Add(registers, (ulong)hash << 32, 32);

    private void Insert(uint hash)
    {
        if ((_listed + 1) * 4 > _table.Length * 3)
        {
            var grown = new uint[Math.Max(2, _table.Length * 2)];
            foreach (var known in _table)
                if (known != 0) grown[FindSlot(grown, known)] = known;
            _table = grown;
        }

        _table[FindSlot(_table, hash)] = hash;
        _listed++;
    }

    private bool TryUseRegisters(ByteBudget budget)
    {
        if (!budget.TrySpend(Registers - _listed * sizeof(uint))) return false;
        _registers = new byte[Registers];
        foreach (var hash in _table)
            if (hash != 0) Raise(_registers, hash);
        _table = [];
        return true;
    }
}
