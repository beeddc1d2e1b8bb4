using System.Diagnostics;
using Weir.Routing.Foundation.Ports;

namespace Weir.Routing.Delivery.Lanes;

/// <summary>The size of a lane's backlog. Not thread-safe.</summary>
/// <remarks>Fragment ids increase, so the counts know which fragments they include. Only those are subtracted, and no
/// count can fall below zero.</remarks>
internal sealed class BacklogCounts
{
    private long _firstId = long.MaxValue; // the oldest fragment that was counted
    private long _restoredTo; // the spool lists only compressed sizes, so _lineBytes lacks the fragments up to here
    private long _lineBytes;

    public bool IsEmpty => Fragments == 0;

    public long Fragments { get; private set; }

    /// <summary>The compressed size.</summary>
    public long Bytes { get; private set; }

    public long Entries { get; private set; }

    /// <summary>The size in bytes of lines. It is too low while the backlog has restored fragments.</summary>
    public long LineBytes => Math.Max(_lineBytes, Bytes);

    /// <summary>Replaces the counts with those of the spool.</summary>
    public void Restore(LaneBacklog backlog)
    {
        _firstId = backlog.FirstId;
        _restoredTo = backlog.LastId;
        _lineBytes = 0;
        Fragments = backlog.Fragments;
        Bytes = backlog.Bytes;
        Entries = backlog.Entries;
    }

    public void Add(Fragment fragment)
    {
        if (IsEmpty) _firstId = fragment.Id;
        _lineBytes += fragment.Facts.LineBytes;
        Fragments++;
        Bytes += fragment.Body.Length;
        Entries += fragment.Facts.Entries;
    }

    public void Remove(Fragment fragment)
    {
        // A runner can still hold a fragment that the spool had already deleted when its counts were restored.
        if (fragment.Id < _firstId) return;
        if (Fragments == 1)
        {
            Clear();
            return;
        }

        if (fragment.Id > _restoredTo) _lineBytes -= fragment.Facts.LineBytes;
        Fragments--;
        Bytes -= fragment.Body.Length;
        Entries -= fragment.Facts.Entries;
        Debug.Assert(_lineBytes >= 0 && Bytes >= 0 && Entries >= 0, "a fragment was removed twice");
    }

    public void Clear()
    {
        _firstId = long.MaxValue;
        _restoredTo = 0;
        _lineBytes = 0;
        Fragments = 0;
        Bytes = 0;
        Entries = 0;
    }
}
