#include "reports/page.h"

#include <fmt/format.h>

#include "reports/diagram/page_files.h"
#include "reports/sha256.h"
#include "reports/text.h"

namespace plumbline::reports {
namespace {

// The palette is Okabe and Ito's, which people with any colour vision tell apart; each colour only
// repeats what a word, an icon or a pattern says.
constexpr std::string_view kStyle = R"css(
:root{color-scheme:light dark;--bg:#fff;--fg:#1a1a1a;--dim:#595959;--line:#c8c8c8;--box:#f4f4f2;
--mark:#fff3cd;--blue:#0072b2;--sky:#56b4e9;--orange:#e69f00;--red:#d55e00;--green:#009e73;
--pink:#cc79a7;--yellow:#f0e442;--onblue:#fff;--bad:#a34400}
@media (prefers-color-scheme:dark){:root:not([data-theme=light]){--bg:#16181b;--fg:#ececec;
--dim:#b0b0b0;--line:#4a4d52;--box:#212429;--mark:#4a3d10;--blue:#4ba6dd;--onblue:#000;
--bad:#ff9a5c}}
:root[data-theme=light]{color-scheme:light}
:root[data-theme=dark]{color-scheme:dark;--bg:#16181b;--fg:#ececec;--dim:#b0b0b0;--line:#4a4d52;
--box:#212429;--mark:#4a3d10;--blue:#4ba6dd;--onblue:#000;--bad:#ff9a5c}
*{box-sizing:border-box}
body{margin:0;background:var(--bg);color:var(--fg);
font:16px/1.5 system-ui,"Liberation Sans",sans-serif}
main{max-width:76rem;margin:0 auto;padding:1rem}
h1{font-size:1.5rem;margin:.3rem 0;overflow-wrap:anywhere}
h2{font-size:1.2rem;margin:2rem 0 .6rem;border-bottom:1px solid var(--line)}
h3{font-size:1.02rem;margin:1.2rem 0 .3rem;overflow-wrap:anywhere}
.fold{border-bottom:1px solid var(--line);padding:.4rem 0}
.fold>summary h2{display:inline;border:0;font-size:1.05rem}
code,pre,.mono{font-family:ui-monospace,"Liberation Mono",monospace;font-size:.9em}
pre{white-space:pre-wrap;overflow-wrap:anywhere}
a{color:var(--blue)}
.strip{border-left:.6rem solid var(--dim);background:var(--box);padding:.7rem 1rem}
.strip+.strip{margin-top:.8rem}
.badge{font-weight:700;white-space:nowrap}
.badge span{display:inline-block;min-width:1.4em;text-align:center;border-radius:.2em;
margin-right:.35em;border:2px solid currentColor}
.violation,.crash{border-left-color:var(--red)}
.liveness,.nondeterminism{border-left-color:var(--orange)}
.infrastructure,.indeterminate{border-left-color:var(--yellow)}
.pass{border-left-color:var(--green)}
.violation .badge,.crash .badge{color:var(--bad)}
.lead{font-size:1.15rem;margin:.4rem 0 .7rem;max-width:62rem;overflow-wrap:anywhere}
.theme{position:absolute;top:.5rem;right:.5rem;font-size:.8rem}
@media (max-width:50rem){.theme{position:static;display:block;margin:.4rem .4rem 0 auto}}
.columns{display:grid;grid-template-columns:repeat(auto-fit,minmax(min(30rem,100%),1fr));
gap:0 2rem;align-items:start}
.columns>*{min-width:0}
#checks table,#keys table{width:auto;min-width:40%}
#findings td{overflow-wrap:break-word}
.scroll.hero{max-height:none;background:var(--box);padding:.5rem}
.hero svg{max-width:100%;min-width:50rem;height:auto}
#witness h2{margin-top:.8rem}
#witness svg{min-width:0}
.proof{background:var(--box);padding:.6rem .9rem;margin:0;list-style:none;overflow-wrap:anywhere;
font-family:ui-monospace,"Liberation Mono",monospace;font-size:.9rem}
.proof li{padding-left:6ch;text-indent:-6ch;white-space:pre-wrap}
.word pre{background:var(--box);padding:.5rem .9rem}
article:target{outline:2px solid var(--blue);outline-offset:.4rem}
dl.facts{display:flex;flex-wrap:wrap;gap:.1rem 1.4rem;margin:.5rem 0 0;font-size:.9rem;
line-height:1.35}
dl.facts div{min-width:3rem}
dl.terms{display:grid;grid-template-columns:max-content 1fr;gap:.3rem 1rem;margin:.5rem 0}
dl.terms dt{font-size:inherit}
dl.terms span{display:inline-block}
summary{cursor:pointer}
nav{margin-bottom:.4rem;font-size:.9rem}
.strip p,.strip ul{margin:.4rem 0;overflow-wrap:anywhere}
.strip ul{padding-left:1.2rem}
dt{color:var(--dim);font-size:.82rem}
dd{margin:0;overflow-wrap:anywhere}
.scroll{overflow:auto;max-height:36rem;border:1px solid var(--line)}
table{border-collapse:collapse;font-size:.9rem;font-variant-numeric:tabular-nums;width:100%}
caption{text-align:left;color:var(--dim);padding:.2rem .4rem}
th,td{text-align:left;padding:.14rem .5rem;border-bottom:1px solid var(--line);vertical-align:top;
overflow-wrap:anywhere}
th{overflow-wrap:normal;position:sticky;top:0;background:var(--box)}
.n{text-align:right}
td.n{white-space:nowrap}
tr.hit td{background:var(--mark)}
tr.in td:first-child{border-left:4px solid var(--orange)}
tr:target td{outline:2px solid var(--blue)}
.command{display:flex;gap:.5rem;align-items:flex-start;margin:.4rem 0}
.command pre{flex:1;margin:0;padding:.5rem .7rem;background:var(--box);border:1px solid var(--line)}
button,input{font:inherit;color:inherit;background:var(--bg);border:1px solid var(--dim);
border-radius:.25rem;padding:.2rem .7rem;min-height:1.9rem}
input{width:min(30rem,100%);margin:.3rem 0}
:focus-visible{outline:3px solid var(--blue);outline-offset:2px}
.banner{border:2px dashed var(--orange);background:var(--mark);padding:.5rem .8rem;margin:.7rem 0}
.dim{color:var(--dim)}
.nowrap{white-space:nowrap}
[hidden]{display:none!important}
svg{display:block}
@media (max-width:60rem){#witness svg{max-width:none}}
@media (max-width:40rem){main{padding:.6rem}h1{font-size:1.2rem}.strip{padding:.5rem .6rem}
dl.terms{display:block}
.command{flex-wrap:wrap;justify-content:flex-end;gap:.2rem}.command pre{flex-basis:100%}
th,td{overflow-wrap:normal;padding:.14rem .3rem}
.stacked,.stacked tbody,.stacked caption{display:block}
.stacked thead,.stacked td:not([data-label]){display:none}
.stacked tr{display:flex;flex-wrap:wrap;padding:.2rem 0;border-bottom:1px solid var(--line)}
.stacked tr.hit{background:var(--mark)}
.stacked td{border:0;padding:0 .3rem;text-align:left;overflow-wrap:anywhere;min-width:0}
.stacked td::before{content:attr(data-label) " ";color:var(--dim);font-size:.85em}}
@media (prefers-reduced-motion:reduce){*{scroll-behavior:auto!important;
transition:none!important}}
@media print{:root,:root[data-theme=dark],:root:not([data-theme=light]){color-scheme:light;
--bg:#fff;--fg:#1a1a1a;--dim:#595959;--line:#c8c8c8;--box:#f4f4f2;--mark:#fff3cd;--blue:#0072b2;
--onblue:#fff;--bad:#a34400}
section{break-inside:auto}h2,h3{break-after:avoid}svg{max-width:100%;height:auto}
.scroll{max-height:none;overflow:visible}
button,input{display:none}}
)css";

std::string policy(std::string_view style, std::string_view script) {
  return fmt::format(
      "default-src 'none'; style-src 'sha256-{}'; script-src 'sha256-{}'; img-src data:; "
      "base-uri 'none'; form-action 'none'",
      sha256_base64(style), sha256_base64(script));
}

std::string identifier(std::string_view caption) {
  std::string id = "t";
  for (const char c : caption) {
    const bool letter = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    id += letter ? c : '-';
  }
  return id;
}

std::string copied_box(std::string_view html, std::string_view attributes_html = "") {
  return fmt::format(
      "<div class=\"command\"{}><pre><code>{}</code></pre>"
      "<button type=\"button\" class=\"copy\" data-script hidden>copy</button></div>\n",
      attributes_html, html);
}

}  // namespace

std::string whole_page(std::string_view title, std::string_view body_html,
                       std::string_view more_style, std::string_view more_script) {
  const std::string style = std::string(kStyle).append(more_style);
  const std::string script = std::string(page_script()).append(more_script);
  std::string out = fmt::format(
      "<!doctype html>\n<html lang=\"en\">\n<head>\n<meta charset=\"utf-8\">\n"
      "<meta http-equiv=\"Content-Security-Policy\" content=\"{}\">\n"
      "<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">\n"
      "<link rel=\"icon\" href=\"data:,\">\n<title>{}</title>\n<style>",
      policy(style, script), markup(title));
  out += style;
  out +=
      "</style>\n</head>\n<body>\n<button type=\"button\" id=\"theme\" class=\"theme\" "
      "data-script hidden>dark</button>\n<main>\n";
  out += body_html;
  out += "</main>\n<p id=\"said\" class=\"dim\" role=\"status\"></p>\n<script>";
  out += script;
  out += "</script>\n</body>\n</html>\n";
  return out;
}

std::string verdict_badge(SeedVerdict verdict) {
  const VerdictLook& look = look_of(verdict);
  return badge(look.icon, look.word);
}

std::string badge(std::string_view icon, std::string_view word) {
  return fmt::format("<span class=\"badge\"><span aria-hidden=\"true\">{}</span>{}</span>", icon,
                     word);
}

std::string section(std::string_view id, std::string_view heading, std::string_view html) {
  if (html.empty()) return "";
  return fmt::format("<section id=\"{0}\" aria-labelledby=\"h-{0}\">\n<h2 id=\"h-{0}\">{1}</h2>\n",
                     id, markup(heading)) +
         std::string(html) + "</section>\n";
}

std::string folded_section(std::string_view id, std::string_view heading, std::string_view html) {
  if (html.empty()) return "";
  return fmt::format(
      "<section id=\"{0}\" aria-labelledby=\"h-{0}\">\n<details class=\"fold\"><summary>"
      "<h2 id=\"h-{0}\">{1}</h2></summary>\n{2}</details>\n</section>\n",
      id, markup(heading), html);
}

std::string command_box(std::string_view command, std::string_view attributes_html) {
  return command.empty() ? "" : copied_box(markup(command), attributes_html);
}

std::string preformatted_box(std::string_view text) { return copied_box(markup_lines(text)); }

std::string banner(std::string_view text) {
  return fmt::format("<p class=\"banner\" role=\"note\"><b aria-hidden=\"true\">⚠</b> {}</p>\n",
                     markup(text));
}

std::string fact(std::string_view name, std::string_view value) {
  if (value.empty()) return "";
  return fmt::format("<div><dt>{}</dt><dd>{}</dd></div>\n", markup(name), markup(value));
}

Table::Table(std::string_view caption, std::vector<Column> columns, Filter filter)
    : columns_(std::move(columns)) {
  // Only a filter must name its table; captions may come twice.
  std::string id;
  if (filter == Filter::kBox) {
    id = fmt::format(" id=\"{}\"", identifier(caption));
    html_ += fmt::format(
        "<p data-script hidden><label>Show rows that contain: <input class=\"filter\" "
        "data-table=\"{}\" type=\"search\" spellcheck=\"false\"></label></p>\n",
        identifier(caption));
  }
  html_ += fmt::format(
      "<div class=\"scroll\" tabindex=\"0\" role=\"region\" aria-label=\"{0}\"><table{1}>"
      "<caption>{0}</caption>\n<thead><tr>",
      markup(caption), id);
  for (const Column& column : columns_) {
    html_ += fmt::format("<th scope=\"col\"{}>{}", column.is_number ? " class=\"n\"" : "",
                         markup(column.heading));
  }
  html_ += "</thead>\n<tbody>\n";
}

Table& Table::row(const std::vector<std::string>& cells_html, std::string_view css_class,
                  std::string_view id) {
  has_rows_ = true;
  html_ += "<tr";
  if (!css_class.empty()) html_ += fmt::format(" class=\"{}\"", css_class);
  if (!id.empty()) html_ += fmt::format(" id=\"{}\"", id);
  html_ += '>';
  for (std::size_t i = 0; i < cells_html.size(); ++i) {
    html_ += i < columns_.size() && columns_[i].is_number ? "<td class=\"n\">" : "<td>";
    html_ += cells_html[i];
  }
  html_ += '\n';
  return *this;
}

std::string Table::finish() && {
  return has_rows_ ? std::move(html_ += "</tbody></table></div>\n") : "";
}

}  // namespace plumbline::reports
