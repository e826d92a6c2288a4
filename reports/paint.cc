#include "reports/paint.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string>

namespace plumbline::reports {
namespace {

constexpr std::string_view kBackground = "var(--bg,#fff)";
constexpr std::string_view kText = "var(--fg,#1a1a1a)";
constexpr std::string_view kDim = "var(--dim,#595959)";
constexpr std::string_view kLine = "var(--line,#c8c8c8)";
constexpr std::string_view kBlue = "var(--blue,#0072b2)";
constexpr std::string_view kOnBlue = "var(--onblue,#fff)";
constexpr std::string_view kSky = "var(--sky,#56b4e9)";
constexpr std::string_view kOrange = "var(--orange,#e69f00)";
constexpr std::string_view kRed = "var(--red,#d55e00)";
constexpr std::string_view kGreen = "var(--green,#009e73)";
constexpr std::string_view kPink = "var(--pink,#cc79a7)";
constexpr std::string_view kBad = "var(--bad,#a34400)";
constexpr std::string_view kNone = "none";
constexpr std::string_view kHatched = "url(#hatch-unknown)";

// What is empty is left to the other classes of the element.
struct Paint {
  std::string_view css_class;
  std::string_view fill;
  std::string_view stroke;
  std::string_view width;  // of the stroke
  std::string_view more;   // further attributes
};

// The last class that says something about an attribute counts.
constexpr std::array kPaints = {
    Paint{"text", kText},
    Paint{"inside", kOnBlue},
    Paint{"over", {}, kBackground, "3", "paint-order=\"stroke\""},
    Paint{"beside", {}, kBackground, "4", "paint-order=\"stroke\" font-weight=\"700\""},
    Paint{"small", kDim, {}, {}, "font-size=\"11\""},
    Paint{"label", {}, {}, {}, "font-size=\"13\""},
    Paint{"broken-label", kBad, {}, {}, "font-size=\"13\" font-weight=\"700\""},
    Paint{"pattern", kNone, {}, "1.3"},
    Paint{"network", {}, kPink},
    Paint{"process", {}, kRed},
    Paint{"disk", {}, kGreen},
    Paint{"clock", {}, kSky},
    Paint{"client", {}, kBlue},
    Paint{"other", {}, kDim},
    Paint{"hatching", {}, kOrange},
    Paint{"band", {}, {}, "0", "opacity=\".3\""},
    Paint{"faultbar", {}, {}, "1.3"},
    Paint{"rule", kNone, kLine},
    Paint{"window", kNone, kText, "1.5", "stroke-dasharray=\"6 3\""},
    Paint{"edge", kNone, kText, "1.2"},
    Paint{"head", kText},
    Paint{"ok", kBlue, kBlue},
    Paint{"fail", kNone, kDim, "1.5"},
    Paint{"unknown", kHatched, kOrange, "1.2"},
    Paint{"open", kNone, kOrange, "1.5", "stroke-dasharray=\"3 3\""},
    Paint{"call", kBackground, kText, "1"},
    Paint{"call-blamed", "var(--mark,#fff3cd)", kRed, "3"},
    Paint{"call-to-come", kBackground, kLine, "1"},
    Paint{"told", kBlue},
    Paint{"untold", kHatched, kOrange, ".8"},
    Paint{"many-ok", {}, kBlue, "6"},
    Paint{"many-fail", {}, kDim, "2"},
    Paint{"many-unknown", {}, kOrange, "6", "stroke-dasharray=\"2 1\""},
    Paint{"witness", {}, kRed, "3"},
    Paint{"broken", {}, kRed, "3"},
    Paint{"witness-mark", kRed},
    Paint{"strong", {}, {}, {}, "font-size=\"13\" font-weight=\"700\""},
    Paint{"faint", kDim},
    Paint{"transaction", kBackground, kDim, "1.2", "rx=\"8\""},
    Paint{"cited", "var(--mark,#fff3cd)"},
    Paint{"dependency", kBlue, kBlue},
    Paint{"anti", kBad, kBad, {}, "stroke-dasharray=\"8 4\""},
    Paint{"precedence", kDim, kDim, {}, "stroke-dasharray=\"2 4\""},
    Paint{"shaft", kNone, {}, "2.2"},
    Paint{"tip", {}, kNone},
    Paint{"stripe", kBackground},
    Paint{"effect", kNone, kText, "8", "stroke-linecap=\"round\""},
    Paint{"fault-shade", kPink, {}, {}, "opacity=\".1\" pointer-events=\"none\""},
    Paint{"mark-ok", kNone, kBlue, "3.5", "stroke-linecap=\"round\" opacity=\".7\""},
    Paint{"mark-fail", kNone, kDim, "1.2"},
    Paint{"mark-unknown", kOrange},
    Paint{"mark-lost", kNone, kRed, "5", "stroke-linecap=\"square\""},
    Paint{"role", kSky, kBackground, {}, "fill-opacity=\".35\""},
    Paint{"leads", kGreen},
    Paint{"away", kDim},
    Paint{"median", kNone, kText, "1.6"},
    Paint{"p99", kNone, kBad, "1.2", "stroke-dasharray=\"4 3\""},
    Paint{"planned", kBlue, kBlue},
    Paint{"drawn", kOrange, kOrange, {}, "stroke-dasharray=\"7 4\""},
    Paint{"curve", kNone, {}, "2.5"},
    Paint{"interval", {}, kNone, {}, "opacity=\".18\""},
};

bool has_class(std::string_view classes, std::string_view name) {
  while (!classes.empty()) {
    const std::size_t end = std::min(classes.find(' '), classes.size());
    if (classes.substr(0, end) == name) return true;
    classes.remove_prefix(std::min(end + 1, classes.size()));
  }
  return false;
}

}  // namespace

std::string paint_of(std::string_view css_classes) {
  Paint whole{};
  for (const Paint& paint : kPaints) {
    if (!has_class(css_classes, paint.css_class)) continue;
    if (!paint.fill.empty()) whole.fill = paint.fill;
    if (!paint.stroke.empty()) whole.stroke = paint.stroke;
    if (!paint.width.empty()) whole.width = paint.width;
    if (!paint.more.empty()) whole.more = paint.more;
  }
  std::string out;
  if (!whole.fill.empty()) out += fmt::format(" fill=\"{}\"", whole.fill);
  if (!whole.stroke.empty()) out += fmt::format(" stroke=\"{}\"", whole.stroke);
  if (!whole.width.empty()) out += fmt::format(" stroke-width=\"{}\"", whole.width);
  if (!whole.more.empty()) out += fmt::format(" {}", whole.more);
  return out;
}

}  // namespace plumbline::reports
