namespace Weir.Node.Tests.Collect.Docker;

/// <summary>One container's log, with the behaviour of Docker 26's json-file driver. <c>EngineScenarios</c> holds it
/// against the real engines.</summary>
/// <param name="fileBytes">The option max-size; 0 for none.</param>
/// <param name="filesMax">The option max-file.</param>
internal sealed class SimulatedLog(long fileBytes, int filesMax, bool isTerminal = false)
{
    private const int QueuedMax = 4096, PieceBytes = 16 * 1024, OverheadBytes = 70;

    /// <summary>A follower decodes one line in the time in which this many are written.</summary>
    private const int Slowness = 3;

    private readonly Lock _gate = new();
    private readonly List<LogFile> _files = [new()];
    private readonly List<Response> _responses = [];
    private int _writes;

    /// <summary>As from Docker 27.4 on, a response skips the rest of a damaged file, and has no error.</summary>
    public bool HidesDamage { get; init; }

    /// <summary>As with Podman, a follower stops at a removal without the rest.</summary>
    public bool DropsAtRemoval { get; init; }

    /// <summary>The records that requests had to decode before they followed, if they were read to their end.</summary>
    public long Scanned { get; private set; }

    public bool IsRunning { get; private set; } = true;

    public bool IsRemoved { get; private set; }

    public void Write(LogMessage line) => Change(() =>
    {
        for (var at = 0; at < line.Text.Length; at += PieceBytes)
        {
            if (fileBytes > 0 && _files[^1].Bytes >= fileBytes) _files.Add(new LogFile());
            if (_files.Count > filesMax) _files.RemoveAt(0);
            var piece = line with { Text = line.Text[at..Math.Min(line.Text.Length, at + PieceBytes)] };
            _files[^1].Records.Add(new Record(piece.Timestamp, isTerminal ? piece.Raw() : piece.Frame()));
            _files[^1].Bytes += piece.Text.Length + OverheadBytes;
        }

        if (++_writes % Slowness == 0) _responses.ForEach(response => response.TryDecode());
    });

    /// <summary>The engine goes on counting the old size, so followers read beyond the end of the file.</summary>
    public void Truncate() => Change(() =>
    {
        _files[^1].Records.Clear();
        _files[^1].IsTruncated = true;
    });

    public void Damage() => Change(() => _files[^1].Records.Add(null));

    /// <summary>Open responses send nothing more, as behind a proxy that has lost them.</summary>
    public void Stall() => Change(() => _responses.ForEach(response => response.IsStalled = true));

    public void Start() => Change(() =>
    {
        IsRunning = true;
        _files[^1].IsTruncated = false;
    });

    public void Stop(bool isRemoved) => Change(() =>
    {
        IsRunning = false;
        IsRemoved = isRemoved;
        _responses.ForEach(response => response.End ??= (_files[^1], _files[^1].Records.Count));
    });

    /// <param name="tail">0 for all lines.</param>
    /// <returns>Null if the container was removed.</returns>
    public Stream? Open(long since, bool follow, int tail)
    {
        lock (_gate)
        {
            if (IsRemoved) return null;
            var skipped = tail > 0 ? _files.Sum(file => file.Records.Count) - tail : 0;
            List<Record?> decoded = [];
            foreach (var file in _files)
            {
                decoded.AddRange(file.Records.Skip(skipped).TakeWhile(record => record is not null || !HidesDamage));
                skipped -= file.Records.Count;
            }

            Scanned += decoded.Count;
            var records = decoded.SkipWhile(record => record?.Timestamp < since);
            _responses.Add(new Response(this, new Queue<Record?>(records), follow && IsRunning ? _files[^1] : null)
            {
                IsStalled = tail > 0 && IsRunning && _files[^1].IsTruncated,
            });
            return _responses[^1];
        }
    }

    private void Change(Action change)
    {
        lock (_gate)
        {
            change();
            foreach (var response in _responses) response.Changed.TrySetResult();
        }
    }

    private sealed record Record(long Timestamp, byte[] Bytes);

    private sealed class LogFile
    {
        /// <summary>Null stands for damage.</summary>
        public List<Record?> Records { get; } = [];

        public long Bytes { get; set; }

        public bool IsTruncated { get; set; }
    }

    private sealed class Response(SimulatedLog log, Queue<Record?> existing, LogFile? followed) : MemoryStream
    {
        private readonly Queue<byte[]> _decoded = [];
        private LogFile? _file = followed;
        private int _next = followed?.Records.Count ?? 0;
        private Memory<byte> _rest;

        public TaskCompletionSource Changed { get; private set; } = new();

        public bool IsStalled { get; set; }

        /// <summary>Where its run has ended.</summary>
        public (LogFile File, int Next)? End { get; set; }

        public bool TryDecode()
        {
            if (_decoded.Count >= QueuedMax) return false;
            if (existing.TryDequeue(out var record)) return Forward(record);
            if (_file is null || (log.DropsAtRemoval && log.IsRemoved)) return false;
            if (End == (_file, _next)) return false;
            if (!_file.IsTruncated && _next < _file.Records.Count) return Forward(_file.Records[_next++]);
            if (_file == log._files[^1]) return false;
            if (log.IsRemoved) return Forward(null);
            _file = log._files[^1]; // however many files lie between
            _next = 0;
            return true;
        }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancel = default)
        {
            while (true)
            {
                cancel.ThrowIfCancellationRequested();
                var changed = new TaskCompletionSource();
                lock (log._gate)
                {
                    if (!IsStalled && HasData()) return Copy(buffer);
                    if (!IsStalled && (_file is null || End is not null)) return 0;
                    Changed = changed;
                }

                await changed.Task.WaitAsync(cancel);
                await Task.Yield(); // out of the writer's lock
            }
        }

        protected override void Dispose(bool disposing)
        {
            lock (log._gate) log._responses.Remove(this);
            base.Dispose(disposing);
        }

        private bool HasData()
        {
            while (TryDecode()) continue;
            if (_rest.IsEmpty && _decoded.Count > 0) _rest = _decoded.Dequeue();
            return !_rest.IsEmpty;
        }

        private int Copy(Memory<byte> buffer)
        {
            var copied = 0;
            while (copied < buffer.Length && HasData())
            {
                var length = Math.Min(_rest.Length, buffer.Length - copied);
                _rest[..length].CopyTo(buffer[copied..]);
                _rest = _rest[length..];
                copied += length;
            }

            return copied;
        }

        private bool Forward(Record? record)
        {
            _decoded.Enqueue(record?.Bytes ?? [3, 0, 0, 0, 0, 0, 0, 20, .. "Error grabbing logs\n"u8]);
            if (record is not null) return true;
            existing.Clear();
            _file = null;
            return false;
        }
    }
}
