using Weir.Routing.Expressions.Entries;

namespace Weir.Routing.Expressions.Fingerprints;

/// <summary>One exception of a chain, with its top frames.</summary>
internal ref struct ThrownException
{
    private TopFrames _own;
    private TopFrames _all;

    /// <summary>The whole line that names the exception.</summary>
    public ReadOnlySpan<byte> Line { get; set; }

    /// <summary>The part of <see cref="Line"/> that starts at the exception's type.</summary>
    public ReadOnlySpan<byte> Text { get; set; }

    /// <summary>The exception's class name. Empty if the line names none, as in a crash of Go or Rust.</summary>
    public ReadOnlySpan<byte> Type { get; set; }

    /// <summary>The exception's top frame outside libraries, or its top frame if all frames are in libraries.</summary>
    public TraceFrame Place { get; private set; }

    /// <summary>The source code at <see cref="Place"/>, if the trace prints it.</summary>
    public ReadOnlySpan<byte> Source { get; set; }

    public readonly bool HasFrames => _all.Count > 0;

    public readonly bool HasOwnFrames => _own.Count > 0;

    /// <summary>Whether enough frames outside libraries are known, so that deeper frames cannot change the
    /// hash.</summary>
    public readonly bool IsFull => _own.Count == TopFrames.CountMax;

    /// <param name="isAbove">Whether the frame is nearer to the throw than the frames added so far, as in
    /// Python.</param>
    public void Add(TraceFrame frame, bool isAbove)
    {
        if (frame.IsGenerated) return;
        var isOwn = !frame.IsLibrary;
        if (!isOwn && (HasOwnFrames || (!isAbove && _all.Count == TopFrames.CountMax))) return;
        if (isAbove || (isOwn ? !HasOwnFrames : !HasFrames))
        {
            Place = frame;
            Source = default;
        }

        var hash = FrameHash.Of(frame);
        _all.Add(hash, isAbove);
        if (isOwn) _own.Add(hash, isAbove);
    }

    /// <summary>Adds the exception's type and top frames to the hash.</summary>
    /// <param name="usesOwnFrames">True if some exception of the chain has frames outside libraries; then only such
    /// frames are hashed. If false, the library frames are hashed. Those are the same for many causes, so the
    /// exception's message is hashed too.</param>
    public readonly ulong Hash(ulong hash, bool usesOwnFrames, ref Wording wording)
    {
        hash = FrameHash.AddName(hash, Type);
        hash = usesOwnFrames ? _own.Hash(hash) : _all.Hash(hash);
        if (!usesOwnFrames || Type.IsEmpty) return MessageWords.Hash(hash, Text, ref wording);
        MessageWords.List(Text.StartsWith(Type) ? Text[Type.Length..] : Text, ref wording);
        // Distinguish errors by their source line. For a .NET NullReferenceException in a minimal API, use the lambda's
        // generated name instead, because only its number identifies the route.
        var isRoute = Type.SequenceEqual("System.NullReferenceException"u8) && Place.Function.IndexOf("<Main>$"u8) > 0;
        var source = isRoute ? Place.Function : Source;
        if (HasOwnFrames && !source.IsEmpty) wording.Shape = StableHash.Add(wording.Shape, source);
        return hash;
    }

    private struct TopFrames
    {
        public const int CountMax = 3;

        private ulong _first;
        private ulong _second;
        private ulong _third;

        public int Count { get; private set; }

        public void Add(ulong frame, bool isAbove)
        {
            if (isAbove)
            {
                _third = _second;
                _second = _first;
                _first = frame;
            }
            else if (Count == 0) _first = frame;
            else if (Count == 1) _second = frame;
            else if (Count == 2) _third = frame;

            Count = Math.Min(Count + 1, CountMax);
        }

        public readonly ulong Hash(ulong hash) =>
            StableHash.Combine(StableHash.Combine(StableHash.Combine(hash, _first), _second), _third);
    }
}
