using Weir.Node.OperatingSystem.Sqlite;
using Weir.Protocol.Time;
using Weir.Routing.Foundation.Faults;

namespace Weir.Node.Deliver.Store.Parts;

/// <summary>Opens the store's file. If damage makes it impossible to open or write, it creates a new file, and copies
/// the readable lines into it. Any thread can read its properties and notes; the rest is not thread-safe.</summary>
/// <param name="getNow">Returns the current time, in ns since the epoch.</param>
/// <seealso href="docs/formats/store-blocks.md"/>
internal sealed class StoreRecovery(PartCatalog catalog, Func<long> getNow) : IDisposable
{
    private readonly DamagedFile _damaged = new(catalog.Path);
    private volatile StoreLoss _loss = new(0, 0, 0, 0) { IsClosed = true };
    private volatile DamagedFileState? _damagedState;
    private Salvage? _salvage;
    private long _missingBytes;

    public StoreLoss Loss => _loss;

    /// <summary>Whether this process created the store, other than as the successor of a damaged file.</summary>
    public bool IsNew { get; private set; }

    public bool HasDamagedFile => _damagedState is not null;

    /// <summary>Opens the file, and replaces it if it is damaged.</summary>
    /// <exception cref="IOException">The store stays closed, and an intact file stays in its place.</exception>
    public void Open()
    {
        var isDamaged = catalog.IsUnwritable;
        _loss = _loss with { IsClosed = true, Generation = _loss.Generation + 1 };
        Dispose();
        catalog.Dispose();
        try
        {
            if (!isDamaged && TryLoad()) return;
            _damaged.SetAside(getNow());
            Load();
        }
        finally
        {
            _damagedState = _damaged.Measure();
        }
    }

    /// <summary>Copies one part of the damaged file back.</summary>
    /// <returns>False if there is nothing to copy, or no room for it.</returns>
    /// <exception cref="IOException">The disk failed. Call <see cref="Dispose"/> before the next step.</exception>
    public bool TryRecover()
    {
        _missingBytes = _loss.IsRecovering && HasDamagedFile
            ? StoreLimits.MeasureMissingBytes(catalog.Limits.BlockBytes, new DriveInfo(catalog.Path).AvailableFreeSpace)
            : 0;
        if (!_loss.IsRecovering || _missingBytes > 0) return false;
        if (_salvage is null)
        {
            _salvage = new Salvage(catalog, _loss);
            _salvage.Begin(_damaged.Path);
        }

        var block = _salvage.IsDone ? null : _salvage.ReadNext();
        var loss = _salvage.IsDone ? _salvage.Loss with { RecoversBefore = 0 } : _salvage.Loss;
        if (block is not null || loss != _loss) catalog.Restore(block, loss, _salvage.EvictedUntil);
        _loss = loss;
        if (_salvage.IsDone) Dispose();
        return true;
    }

    /// <summary>Deletes the damaged file once all its lines have expired, and forgets a loss once the store no longer
    /// reaches back to it.</summary>
    /// <param name="keptFrom">The retention cutoff, in ns since the epoch.</param>
    /// <returns>False if there was nothing to do.</returns>
    public bool TryExpire(long keptFrom)
    {
        if (_damagedState is not null && _salvage is null)
        {
            _damagedState = _damaged.Measure();
            if (_damagedState is null || GetReplacedAt(_damagedState) < keptFrom)
            {
                _damaged.Delete();
                _damagedState = null;
                return true;
            }
        }

        var loss = _loss;
        if (loss.To == 0 || loss.IsRecovering || catalog.EvictedUntil <= loss.To) return false;
        if (catalog.List().Exists(part => part.Oldest <= loss.To)) return false;
        loss = loss with { From = 0, To = 0 };
        catalog.Restore(null, loss, 0);
        _loss = loss;
        return true;
    }

    /// <param name="now">The current time, in ns since the epoch.</param>
    public Fault? FindNote(long now)
    {
        var file = _damagedState;
        if (file is null) return null;
        var loss = _loss;
        var isPending = loss.IsRecovering || loss.IsClosed;
        var note = NodeFaults.StoreReplaced.Create(_damaged.Path).With("size", file.Bytes)
            .With("is_pending", isPending).With("period", isPending ? null : loss.Period)
            .WithPositive("missing", _missingBytes);
        return isPending || now - GetReplacedAt(file) < StoreLimits.Hour ? note : note with { Level = FaultLevel.Note };
    }

    /// <summary>Closes the damaged file. The object can still be used afterwards.</summary>
    public void Dispose()
    {
        _salvage?.Dispose();
        _salvage = null;
    }

    /// <summary>Returns when the damaged file was replaced. The file's own time is unreliable: it is earlier if a user
    /// has renamed the file, and later if it was copied.</summary>
    private long GetReplacedAt(DamagedFileState file) =>
        _loss.IsClosed ? Math.Max(file.SetAsideAt, _loss.ReplacedAt) : _loss.ReplacedAt;

    /// <returns>False if the file is damaged.</returns>
    private bool TryLoad()
    {
        try
        {
            Load();
            return true;
        }
        catch (DatabaseException failure) when (failure.IsDamage)
        {
            return false;
        }
    }

    private void Load()
    {
        _damaged.CompleteMove();
        var file = new StoreFile(catalog.Path, catalog.LabelSets, catalog.Limits);
        try
        {
            if (file.ReadLastPush() == 0 && File.Exists(_damaged.Path)) file.BeginRecovery(CreateLoss());
            var loss = file.Blocks.ReadLoss() with { Generation = _loss.Generation };
            var lastPush = file.ReadLastPush();
            catalog.Load(file);
            loss = AccountForDamagedFile(loss, lastPush);
            IsNew = file.IsNew && !loss.IsRecovering;
            _loss = loss;
        }
        catch (IOException failure)
        {
            file.IsUnwritable = failure is DatabaseException { IsDamage: true };
            if (catalog.IsOpen) catalog.Dispose();
            else file.Dispose();
            throw;
        }
    }

    /// <summary>Records a loss if a damaged file lies beside the store, but the store was not created to replace that
    /// file. Such a store is a restored backup, which never received the damaged file's lines.</summary>
    private StoreLoss AccountForDamagedFile(StoreLoss loss, long lastPush)
    {
        var damaged = _damaged.Measure();
        if (damaged is null) return loss;
        var fingerprint = _damaged.ReadFingerprint();
        if (fingerprint != 0 && fingerprint == loss.ReplacedFile) return loss;

        // If the mark has no fingerprint, compare the times. A later time proves nothing, because copying the file also
        // changes it.
        var canCompare = fingerprint != 0 && loss.ReplacedFile != 0;
        var isKnown = (!canCompare && damaged.SetAsideAt <= loss.ReplacedAt) || IsSuccessor(loss, lastPush);
        if (isKnown) return fingerprint == 0 ? loss : StoreFingerprint(loss with { ReplacedFile = fingerprint });

        var now = getNow();
        var newest = catalog.List().Select(part => part.Newest).Where(time => time < now).DefaultIfEmpty().Max();
        loss = loss.Add(newest, now) with
        {
            ReplacedAt = Math.Max(damaged.SetAsideAt, loss.ReplacedAt), ReplacedFile = fingerprint,
        };
        catalog.Restore(null, loss, 0);
        return loss;
    }

    /// <summary>Whether the push ids show that the store was created to replace the damaged file. A replacement starts
    /// its ids at its creation time in milliseconds, above all ids of the damaged file. If the store is instead a
    /// restored backup of that file, the damaged file has the higher ids.</summary>
    private bool IsSuccessor(StoreLoss loss, long lastPush)
    {
        var firstId = loss.ReplacedAt / UnixNanoseconds.PerMillisecond;
        var damagedPush = _damaged.FindLastPush();
        return damagedPush > 0 && damagedPush < firstId && firstId <= lastPush;
    }

    private StoreLoss StoreFingerprint(StoreLoss loss)
    {
        try
        {
            catalog.Restore(null, loss, 0);
        }
        catch (DatabaseException failure) when (!failure.IsDamage)
        {
            // A full disk must not close the store. The next start tries again.
        }

        return loss;
    }

    /// <summary>Creates the loss record for a new file, whose pushes need higher ids than the recovered ones. The
    /// damaged file's last id may be unreadable, so the new ids start no lower than the current Unix time in
    /// milliseconds. No store has had that many pushes.</summary>
    private StoreLoss CreateLoss()
    {
        var now = getNow();
        var lastPush = _damaged.FindLastPush();
        var firstId = Math.Max(now / UnixNanoseconds.PerMillisecond, lastPush < StoreLimits.IdMax ? lastPush + 1 : 1);
        return new StoreLoss(0, 0, now, firstId) { ReplacedFile = _damaged.ReadFingerprint() };
    }
}
