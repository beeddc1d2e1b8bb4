using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using Weir.Node.Platform.Linux;
using Weir.Protocol.Batches;

namespace Weir.Node.Sources;

/// <summary>Where Alloy keeps what its components remember: a folder for each, by its id.</summary>
/// <param name="folder">Its <c>--storage.path</c>; "" where there was no Alloy.</param>
public sealed class AlloyStorage(string folder)
{
    private const string FileName = "positions.yml";

    private readonly ConcurrentDictionary<string, Func<IEnumerable<KeyValuePair<string, IEnumerable<Label>>>>>
        _labels = new(StringComparer.Ordinal);

    public static AlloyStorage None => new("");

    public string Folder => folder;

    /// <summary>The positions file to go on from.</summary>
    /// <param name="component">The id of a source.</param>
    /// <param name="configured">What the configuration names, from the time before Alloy: it counts only where Alloy
    /// never ran.</param>
    public string PositionsOf(string component, string configured) =>
        TryFind(component, out var file) ? file : configured;

    /// <returns>False: Alloy left no positions of the component.</returns>
    public bool TryFind(string component, out string file)
    {
        file = folder.Length > 0 ? FileOf(component) : "";
        return file.Length > 0 && !FileFacts.IsMissing(file);
    }

    /// <summary>There or not.</summary>
    public string FileOf(string component) => Path.Combine(folder, component, FileName);

    /// <summary>A source says which labels Alloy would give to what it reads: Alloy finds a position by them.</summary>
    /// <param name="labels">By the key of the position; asked at the end.</param>
    public void Label(string component, Func<IEnumerable<KeyValuePair<string, IEnumerable<Label>>>> labels) =>
        _labels[component] = labels;

    /// <returns>Labels as Alloy writes them, by the key of the position.</returns>
    public IReadOnlyDictionary<string, string> LabelsOf(string component) =>
        _labels.TryGetValue(component, out var labels)
            ? labels().ToDictionary(one => one.Key, one => TextOf(one.Value), StringComparer.Ordinal)
            : new Dictionary<string, string>();

    private static string TextOf(IEnumerable<Label> labels)
    {
        var text = new ArrayBufferWriter<byte>();
        LabelText.Write([.. labels.OrderBy(label => label.Name, StringComparer.Ordinal)], text);
        return Encoding.UTF8.GetString(text.WrittenSpan);
    }
}
