using System.Buffers;
using Weir.Routing.Configuration.Binding;
using Weir.Routing.Configuration.Values;
using Weir.Routing.Expressions.Templates;
using Weir.Routing.Foundation.Metrics;

namespace Weir.Routing.Pipeline.Stages;

/// <summary><c>stage.template</c> sets an extracted value with a template.</summary>
[BlockName("stage.template")]
public sealed record TemplateOptions : IStageOptions, IValidated
{
    /// <summary>Extracted value to set. <c>.Value</c> is its old value.</summary>
    [Argument("source", Required = true)]
    public string Source { get; init; } = "";

    /// <summary>Go template. It can use all extracted values, and <c>.Entry</c> for the line.</summary>
    [Argument("template", Required = true)]
    public string Template { get; init; } = "";

    public void Validate(OptionProblems problems)
    {
        if (Source.Length == 0) problems.Add("source", "is empty", "specify the extracted value to set");
        StageTemplates.Check("template", Template, problems);
    }

    public Stage Compile(StageCompiler compiler)
    {
        var template = StageTemplates.Compile("stage.template", Template);
        return new TemplateStage(
            template, compiler.Slots.Add(Source), new TemplateNames(template, compiler.Slots), compiler.Surroundings,
            compiler.Failed("template", "execution"));
    }
}

/// <summary>Sets an extracted value from a template. An empty result removes the value. If the template fails, nothing
/// changes.</summary>
internal sealed class TemplateStage(
    GoTemplate template, int source, TemplateNames names, Func<long, TemplateSurroundings> surroundings, Metric failed)
    : Stage
{
    public override void Apply(StageBatch batch)
    {
        var data = new TemplateData(batch, names, seesLine: true);
        var moment = surroundings(batch.Now);
        var result = new ArrayBufferWriter<byte>();
        var failures = 0;
        foreach (var entry in batch.Live)
        {
            data.Begin(entry, batch.Get(entry, source));
            result.ResetWrittenCount();
            if (!template.TryExecute(data, moment, result, out _)) failures++;
            else if (result.WrittenCount == 0) batch.Set(entry, source, ExtractedValue.Absent);
            else
            {
                batch.Set(entry, source,
                    ExtractedValue.Text(batch.Lines.Append(result.WrittenSpan), result.WrittenCount));
            }
        }

        if (failures > 0) failed.Add(failures);
    }
}
