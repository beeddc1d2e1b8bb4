namespace Weir.Bench.Rate;

/// <summary>The logs of a typical host. Source 0 is the journal, and the others are containers.</summary>
internal sealed class HostSources(JournalSources journal, ContainerSources containers) : ISources
{
    public string Configuration(string receiver) =>
        journal.Configuration(receiver) + containers.Configuration(receiver);

    public Task ReadByAsync(int processes) =>
        Task.WhenAll(journal.ReadByAsync(processes), containers.ReadByAsync(processes));

    public void Write(int source, ReadOnlySpan<byte> lines)
    {
        if (source == 0) journal.Write(source, lines);
        else containers.Write(source - 1, lines);
    }

    public async ValueTask DisposeAsync()
    {
        await journal.DisposeAsync();
        await containers.DisposeAsync();
    }
}
