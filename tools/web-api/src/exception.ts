import './lib/native'
import 'core-js/stable/dom-exception'
