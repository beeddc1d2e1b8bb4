using Weir.Protocol.Protobuf;

namespace Weir.Routing.Pipeline.Connectors;

/// <summary>An exponential histogram of durations. Its buckets are merged into wider ones when there would be too
/// many.</summary>
/// <param name="sizeMax">The maximum number of buckets.</param>
internal sealed class ExponentialValue(int sizeMax) : PointValue
{
    private const int ScaleMax = 20; // the narrowest buckets of OTLP's data model
    private const int SizeMin = 2; // two buckets are needed, because values below and above 1 never share one
    private const int SizeLimit = 16_384;

    private readonly ulong[] _counts = new ulong[Math.Clamp(sizeMax, SizeMin, SizeLimit)];
    private int _scale = ScaleMax;
    private int _first; // index of the first bucket
    private int _size;
    private ulong _zeros;
    private ulong _count;
    private double _sum;

    public override void Add(double duration)
    {
        _count++;
        _sum += duration;
        if (duration <= 0)
        {
            _zeros++;
            return;
        }

        // Bucket i of scale s holds the values above 2^(i/2^s), up to 2^((i+1)/2^s).
        var index = (int)Math.Ceiling(Math.ScaleB(Math.Log2(duration), _scale)) - 1;
        if (_size == 0) (_first, _size) = (index, 1);
        while (Math.Max(_first + _size - 1, index) - Math.Min(_first, index) >= _counts.Length)
        {
            JoinNeighbours();
            index >>= 1;
        }

        if (index < _first)
        {
            var by = _first - index;
            Array.Copy(_counts, 0, _counts, by, _size);
            Array.Clear(_counts, 0, by);
            (_first, _size) = (index, _size + by);
        }

        _size = Math.Max(_size, index - _first + 1);
        _counts[index - _first]++;
    }

    public override void Write(FieldBuffer point)
    {
        point.Fixed64(4, _count);
        point.Double(5, _sum);
        point.Number(6, Varint.ZigZag(_scale));
        point.Fixed64(7, _zeros);
        if (_size == 0) return;
        var packed = new FieldBuffer();
        foreach (var count in _counts.AsSpan(0, _size)) packed.Varint(count);
        var buckets = new FieldBuffer();
        buckets.Number(1, Varint.ZigZag(_first));
        buckets.Bytes(2, packed.Written);
        point.Bytes(8, buckets.Written);
    }

    private void JoinNeighbours()
    {
        var first = _first >> 1;
        var last = (_first + _size - 1) >> 1;
        for (var i = 0; i < _size; i++)
        {
            var count = _counts[i];
            _counts[i] = 0;
            _counts[((_first + i) >> 1) - first] += count;
        }

        (_first, _size) = (first, last - first + 1);
        _scale--;
    }
}
