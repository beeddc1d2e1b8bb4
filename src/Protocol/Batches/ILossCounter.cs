namespace Weir.Protocol.Batches;

/// <summary>Counts lines that a source has given up and that cannot be read again.</summary>
public interface ILossCounter
{
    /// <summary>The id of the source component.</summary>
    string Source { get; }

    /// <summary>Whether backpressure reaches the sender. If not, data is lost while a batch waits.</summary>
    bool CanWait => true;

    /// <summary>Counts lines as lost. May be called from any thread.</summary>
    void GiveUp(int lines);
}
