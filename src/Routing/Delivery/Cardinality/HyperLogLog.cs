using System.Numerics;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>Estimates how many distinct values it has seen, within about 2 %, in 4 KiB.</summary>
/// <remarks>Not thread-safe.</remarks>
public sealed class HyperLogLog
{
    // 4,096 registers: a standard error of 1.04 / sqrt(4096) = 1.6 %.
    private readonly byte[] _registers = new byte[4096];

    /// <param name="hash">A hash whose bits are all well mixed.</param>
    public void Add(ulong hash) => Add(_registers, hash, hashBits: 64);

    /// <summary>Returns the estimated number of distinct values.</summary>
    public long Estimate() => Estimate(_registers);

    /// <param name="registers">The registers. Their number must be a power of two.</param>
    /// <param name="hashBits">How many of the highest bits of <paramref name="hash"/> count.</param>
    internal static void Add(byte[] registers, ulong hash, int hashBits)
    {
        var precision = BitOperations.Log2((uint)registers.Length);
        var rank = (byte)(Math.Min(BitOperations.LeadingZeroCount(hash << precision), hashBits - precision) + 1);
        ref var register = ref registers[hash >> (64 - precision)];
        register = Math.Max(register, rank);
    }

    /// <summary>Otmar Ertl's improved raw estimator, which has no bias where few registers are empty.</summary>
    internal static long Estimate(byte[] registers)
    {
        var count = registers.Length;
        var (sum, empty) = (0d, 0);
        foreach (var rank in registers)
        {
            if (rank == 0) empty++;
            else sum += Math.ScaleB(1, -rank);
        }

        if (empty == count) return 0;
        var power = (double)empty / count;
        var sigma = power;
        for (var weight = 1d; power > 0; weight *= 2)
        {
            power *= power;
            sigma += power * weight;
        }

        var estimate = (double)count * count / (2 * Math.Log(2) * (sum + count * sigma));
        return (long)Math.Round(estimate);
    }
}
