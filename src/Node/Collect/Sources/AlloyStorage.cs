using System.Buffers;
using System.Collections.Concurrent;
using System.Text;
using Weir.Node.OperatingSystem.Linux;
using Weir.Protocol.Batches;

namespace Weir.Node.Collect.Sources;

/// <summary>Alloy's storage folder, which has a subfolder for each component id.</summary>
/// <param name="folder">Alloy's <c>--storage.path</c>, or "" if the host has not run Alloy.</param>
public sealed class AlloyStorage(string folder)
{
    private const string FileName = "positions.yml";

    private readonly ConcurrentDictionary<string, Func<IEnumerable<KeyValuePair<string, IEnumerable<Label>>>>>
        _labels = new(StringComparer.Ordinal);

    public static AlloyStorage None => new("");

    public string Folder => folder;

    /// <summary>Returns the positions file that a source resumes from.</summary>
    /// <param name="component">The id of a source.</param>
    /// <param name="configured">The legacy file in the configuration. It is used only if Alloy left no positions
    /// file.</param>
    public string PositionsOf(string component, string configured) =>
        TryFind(component, out var file) ? file : configured;

    /// <returns>False if Alloy left no positions file for the component.</returns>
    public bool TryFind(string component, out string file)
    {
        file = folder.Length > 0 ? FileOf(component) : "";
        return file.Length > 0 && !FileFacts.IsMissing(file);
    }

    /// <summary>Returns the path of a component's positions file, whether or not the file exists.</summary>
    public string FileOf(string component) => Path.Combine(folder, component, FileName);

    /// <summary>Registers the labels that Alloy would give to a source's targets. They are part of the key in Alloy's
    /// positions file.</summary>
    /// <param name="labels">Returns the labels for each position key. It is called only by
    /// <see cref="LabelsOf"/>.</param>
    public void Label(string component, Func<IEnumerable<KeyValuePair<string, IEnumerable<Label>>>> labels) =>
        _labels[component] = labels;

    /// <returns>The labels for each position key, in Alloy's text format.</returns>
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
