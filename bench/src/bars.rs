//! A picture of ratios: one group of horizontal bars for each row of a table, on a logarithmic axis.

use std::path::Path;

use anyhow::{Context, Result};
use plotters::prelude::*;
use plotters::style::text_anchor::{HPos, Pos, VPos};

use crate::plot::{COLORS, FOLDER};

const WIDTH: u32 = 640;
const GROUP_HEIGHT: u32 = 28;
/// The bars of a group together fill this part of its height.
const FILLED: f64 = 0.76;

pub struct Bars {
    /// The name of the file, without its ending.
    pub name: &'static str,
    pub title: &'static str,
    pub axis: &'static str,
    pub series: [&'static str; 2],
    /// Each group has a name, and a ratio for each series.
    pub groups: Vec<(String, [f64; 2])>,
}

impl Bars {
    /// Returns the Markdown that shows the picture, with [`FOLDER`] in place of its folder.
    pub fn image(&self) -> String {
        format!("![{}]({FOLDER}/{}.svg)", self.title, self.name)
    }

    /// Every bar begins at the ratio 1.
    pub fn write(&self, folder: &Path) -> Result<()> {
        let path = folder.join(format!("{}.svg", self.name));
        let count = self.groups.len();
        let area = SVGBackend::new(&path, (WIDTH, 100 + GROUP_HEIGHT * count as u32)).into_drawing_area();
        area.fill(&WHITE)?;
        let ratios = || self.groups.iter().flat_map(|(_, ratios)| *ratios);
        let range = ratios().fold(0.5, f64::min) / 1.5..ratios().fold(2.0, f64::max) * 2.0;
        let mut chart = ChartBuilder::on(&area)
            .caption(self.title, ("sans-serif", 18))
            .margin(12)
            .margin_left(120)
            .x_label_area_size(40)
            .build_cartesian_2d(range.clone().log_scale(), 0.0..count as f64)?;
        chart.configure_mesh().disable_y_mesh().x_desc(self.axis).draw()?;
        let top_of = |group: usize| (count - group) as f64 - (1.0 - FILLED) / 2.0;
        let height = FILLED / self.series.len() as f64;
        for (series, (name, color)) in self.series.iter().zip(COLORS).enumerate() {
            let bars = self.groups.iter().enumerate().map(|(group, (_, ratios))| {
                let top = top_of(group) - series as f64 * height;
                Rectangle::new([(1.0, top), (ratios[series], top - height)], color.filled())
            });
            chart
                .draw_series(bars)?
                .label(*name)
                .legend(move |(x, y)| Rectangle::new([(x, y - 4), (x + 14, y + 4)], color.filled()));
        }
        let style = TextStyle::from(("sans-serif", 14)).pos(Pos::new(HPos::Right, VPos::Center));
        for (group, (name, _)) in self.groups.iter().enumerate() {
            let (x, y) = chart.backend_coord(&(range.start, top_of(group) - FILLED / 2.0));
            area.draw_text(name, &style, (x - 8, y))?;
        }
        chart
            .configure_series_labels()
            .position(SeriesLabelPosition::UpperRight)
            .background_style(WHITE.mix(0.8))
            .draw()?;
        area.present().with_context(|| format!("drawing {}", path.display()))
    }
}
