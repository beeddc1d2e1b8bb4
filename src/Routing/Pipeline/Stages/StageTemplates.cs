using System.Text;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Templates;
using Weir.Routing.Pipeline.Components;

namespace Weir.Routing.Pipeline.Stages;

/// <summary>Checks and compiles the templates in stages' arguments.</summary>
internal static class StageTemplates
{
    public static void Check(string argument, string template, OptionProblems problems)
    {
        if (!GoTemplate.TryCompile(template, out _, out var error))
            problems.Add(argument, error, "the syntax is that of Go's text/template: {{ .Value }}");
    }

    /// <exception cref="ComponentException">The template is invalid.</exception>
    public static GoTemplate Compile(string stage, string template) =>
        GoTemplate.TryCompile(template, out var compiled, out var error)
            ? compiled
            : throw new ComponentException($"{stage}: {error}");
}

/// <summary>Slots of the names that a template reads.</summary>
internal sealed class TemplateNames
{
    private readonly Dictionary<string, int> _slots = new(StringComparer.Ordinal);

    public TemplateNames(GoTemplate template, SlotTable slots)
    {
        foreach (var name in template.Fields) _slots.Add(name, slots.Add(name));
    }

    public bool TryFind(string name, out int slot) => _slots.TryGetValue(name, out slot);
}

/// <summary>Exposes the extracted values of one entry to a template. All values are strings, and those without text are
/// missing.</summary>
/// <param name="seesLine">Whether <c>.Entry</c> is the line.</param>
internal sealed class TemplateData(StageBatch batch, TemplateNames names, bool seesLine) : ITemplateData
{
    private int _entry;
    private ExtractedValue _value;

    /// <param name="value">The value of <c>.Value</c>. If it has no text, an extracted value with the name <c>Value</c>
    /// is used.</param>
    public void Begin(int entry, ExtractedValue value)
    {
        _entry = entry;
        _value = value;
    }

    public bool TryGet(string name, out object? value)
    {
        value = null;
        if (seesLine && name == "Entry")
        {
            value = Encoding.UTF8.GetString(batch.Lines.Line(batch.Lines[_entry]));
            return true;
        }

        var found = name == "Value" && _value.HasText ? _value : Find(name);
        if (!found.HasText) return false;
        value = Encoding.UTF8.GetString(batch.Text(found));
        return true;
    }

    public SortedDictionary<string, object?> All()
    {
        var all = new SortedDictionary<string, object?>(StringComparer.Ordinal);
        foreach (var label in batch.OriginOf(_entry).Labels) all[label.Name] = label.Value;
        for (var slot = 0; slot < batch.Slots.Count; slot++)
            Put(all, batch.Slots.NameOf(slot), batch.Get(_entry, slot));
        var cursor = 0;
        while (batch.NextNamed(_entry, ref cursor, out var named))
        {
            var name = batch.Lines.Bytes.Slice(named.NameStart, named.NameLength);
            Put(all, Encoding.UTF8.GetString(name), named.Value);
        }

        if (_value.HasText) Put(all, "Value", _value);
        if (seesLine) all["Entry"] = Encoding.UTF8.GetString(batch.Lines.Line(batch.Lines[_entry]));
        return all;
    }

    private void Put(SortedDictionary<string, object?> all, string name, ExtractedValue value)
    {
        if (value.HasText) all[name] = Encoding.UTF8.GetString(batch.Text(value));
        else all.Remove(name);
    }

    private ExtractedValue Find(string name) =>
        names.TryFind(name, out var slot) ? batch.Get(_entry, slot) : batch.GetNamed(_entry, name);
}
