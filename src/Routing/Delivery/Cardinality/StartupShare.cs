using Weir.Protocol.Batches;

namespace Weir.Routing.Delivery.Cardinality;

/// <summary>Limits how much of the series limit one scrape target can use until the guard has seen the other targets.
/// Otherwise a flooding target that is scraped first would use up the whole limit, and keep it.</summary>
/// <remarks>It only holds back a scrape that, at its rate so far, cannot fit into the limit anyway.</remarks>
internal sealed class StartupShare
{
    // In a scrape that is too large, one metric gets a quarter of the series limit, and the whole target half.
    private const int MetricDivisor = 4;
    private const int TargetDivisor = 2;

    private ScrapePart _part = new(1, 1);
    private double _start; // the fraction of this scrape that had passed when the guard first saw it
    private string _metric = "";
    private string? _heldMetric;
    private bool _isAllHeld;
    private long _takenByMetric;
    private long _taken; // series admitted in this scrape
    private long _held; // series held back in this scrape
    private int _free;

    public void Begin(ScrapePart part)
    {
        if (part.From <= _part.From)
        {
            if (_held <= _free) // the series held back in the last scrape would have fit, so stop holding
            {
                _heldMetric = null;
                _isAllHeld = false;
            }

            _start = part.From;
            _held = 0;
            _taken = 0;
            _takenByMetric = 0;
        }

        _part = part;
    }

    /// <param name="progress">How much of the batch has been seen, above 0 and up to 1.</param>
    /// <returns>False if the series have to wait.</returns>
    public bool TryTake(string name, int series, double progress, int free, int seriesMax)
    {
        var isTaken = TryTakeShare(name, series, progress, free, seriesMax);
        if (!isTaken) _held += series;
        _free = isTaken ? free - series : free;
        return isTaken;
    }

    private bool TryTakeShare(string name, int series, double progress, int free, int seriesMax)
    {
        var family = MetricFamilies.GetBase(name);
        if (_isAllHeld || (_heldMetric is not null && family.SequenceEqual(MetricFamilies.GetBase(_heldMetric))))
            return false;
        if (!family.SequenceEqual(MetricFamilies.GetBase(_metric))) _takenByMetric = 0;
        _metric = name;
        var seen = _part.From + (_part.To - _part.From) * progress;
        var overflows = _taken * (1 - seen) > free * (seen - _start);
        if (overflows && _taken >= seriesMax / TargetDivisor)
        {
            _isAllHeld = true;
            return false;
        }

        if (overflows && _takenByMetric >= seriesMax / MetricDivisor)
        {
            _isAllHeld = _heldMetric is not null;
            _heldMetric = name;
            return false;
        }

        _taken += series;
        _takenByMetric += series;
        return true;
    }
}
