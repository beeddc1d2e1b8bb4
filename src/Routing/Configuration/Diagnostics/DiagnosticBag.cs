namespace Weir.Routing.Configuration.Diagnostics;

/// <summary>Collects the diagnostics of one load, so that all mistakes are reported together. Not
/// thread-safe.</summary>
public sealed class DiagnosticBag
{
    private readonly List<Diagnostic> _items = [];
    private readonly List<int> _suspects = []; // indexes of the warnings that Suspect has added

    /// <summary>The diagnostics in order of discovery.</summary>
    public IReadOnlyList<Diagnostic> Items => _items;

    /// <summary>How many of the items are errors.</summary>
    public int ErrorCount { get; private set; }

    /// <summary>Whether there is an error, so that the configuration is rejected.</summary>
    public bool HasErrors => ErrorCount > 0;

    public void Error(SourcePlace place, string message, string? hint = null, string code = Diagnostic.Invalid) =>
        Add(new Diagnostic(DiagnosticSeverity.Error, place, message, hint) { Code = code });

    public void Warning(SourcePlace place, string message, string? hint = null, string code = Diagnostic.Invalid) =>
        Add(new Diagnostic(DiagnosticSeverity.Warning, place, message, hint) { Code = code });

    public void AddRange(IEnumerable<Diagnostic> diagnostics)
    {
        foreach (var diagnostic in diagnostics) Add(diagnostic);
    }

    /// <summary>Adds a diagnostic. An error also turns the pending <see cref="Suspect"/> warnings into
    /// errors.</summary>
    public void Add(Diagnostic diagnostic)
    {
        _items.Add(diagnostic);
        if (diagnostic.Severity != DiagnosticSeverity.Error) return;
        ErrorCount++;
        foreach (var index in _suspects)
            _items[index] = _items[index] with { Severity = DiagnosticSeverity.Error, Code = diagnostic.Code };
        ErrorCount += _suspects.Count;
        _suspects.Clear();
    }

    /// <summary>Adds a warning that may explain a later error. It then becomes an error with the same code, so that
    /// it is shown and skipped together with that error.</summary>
    internal void Suspect(SourcePlace place, string message, string hint)
    {
        _suspects.Add(_items.Count);
        Warning(place, message, hint);
    }

    /// <summary>Returns the diagnostics sorted by file, in order of appearance, and then by line and column.</summary>
    public IReadOnlyList<Diagnostic> Sorted()
    {
        var files = new Dictionary<string, int>(StringComparer.Ordinal);
        foreach (var item in _items) files.TryAdd(item.Place.File, files.Count);
        return [.. _items.OrderBy(item => files[item.Place.File]).ThenBy(item => item.Place.Offset)];
    }
}
