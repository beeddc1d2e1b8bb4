using Weir.Protocol.Batches;
using Weir.Protocol.Syslog;

namespace Weir.Node.Collect.Sources.Syslog;

/// <summary>Splits received bytes into messages, and adds them to a batch.</summary>
internal static class SyslogStream
{
    /// <returns>The number of bytes consumed. At the end of the stream, all are consumed.</returns>
    public static int Take(
        SyslogFrames frames, SyslogLines lines, LogBatch batch, SyslogPeer peer, ReadOnlySpan<byte> bytes, bool atEnd)
    {
        for (var consumed = 0; ;)
        {
            var token = frames.Read(bytes[consumed..], atEnd, out var length, out var message);
            consumed += length;
            if (token == FrameToken.NeedMore) return consumed;
            if (message.IsEmpty) continue;
            if (token == FrameToken.Message) lines.Take(batch, peer, message);
            else if (token == FrameToken.Cut) lines.TakeCut(batch, peer, message);
            else lines.TakePiece(batch, peer, message, isFirst: token == FrameToken.TooLong);
        }
    }
}
